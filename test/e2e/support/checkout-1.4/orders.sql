-- A dump of orders.db after `npm start` in examples/checkout of Pipit 1.4. Only the year in which the replies expire was changed.
BEGIN TRANSACTION;
CREATE TABLE "Order" (
  "id" INTEGER NOT NULL PRIMARY KEY AUTOINCREMENT,
  "user" TEXT NOT NULL,
  "item" TEXT NOT NULL,
  "paymentId" INTEGER NOT NULL
);
INSERT INTO "Order" VALUES(1,'ada','tea',1);
INSERT INTO "Order" VALUES(2,'bob','tea',2);
CREATE TABLE "Payment" (
  "id" INTEGER NOT NULL PRIMARY KEY AUTOINCREMENT,
  "user" TEXT NOT NULL,
  "cents" INTEGER NOT NULL
);
CREATE TABLE "pipit_reply" (
  "id" TEXT NOT NULL PRIMARY KEY,
  "call" TEXT NOT NULL,
  "digest" TEXT NOT NULL,
  "expires" DATETIME NOT NULL,
  "error" TEXT,
  "body" BLOB
);
INSERT INTO "pipit_reply" VALUES('1e163703c1b008eaa72ca73bfa40c88c336c680620a9e60cf37265593ff75ee1','["{\"user\":\"ada\"}","shop.Orders/place","cart-1","b5dc57d2f744f0443347794b84a6fc8956566e0fd2f8a330d17301d5ddfc44d7"]','1b8d3695c764460e4b3500e5bc035b7558a8ac22f92faeb01c9fc5107cf94828','2999-01-01T13:32:06.890+00:00',NULL,X'0101');
INSERT INTO "pipit_reply" VALUES('f7a4424d9c7457b86a200ee8e2ca380e056d23bfc3f2125df51d68c809c1b468','["{\"user\":\"bob\"}","shop.Orders/place","cart-1","b5dc57d2f744f0443347794b84a6fc8956566e0fd2f8a330d17301d5ddfc44d7"]','1b8d3695c764460e4b3500e5bc035b7558a8ac22f92faeb01c9fc5107cf94828','2999-01-01T13:32:51.529+00:00',NULL,X'0202');
INSERT INTO "pipit_reply" VALUES('685b9aac1288cf40d3a3b95fa308b486af85c4a2a1760c679c7b31543773e30d','["{\"user\":\"bob\"}","shop.Orders/place","cart-2","b883daeee2a8f7b16ca11ba453a3f1d5c28ee06c8941633e30ee4da03dc6a1ba"]','e9f5ebd69f4413d0e7e3d93efcb669ad3ee90f9a3ef55ebce65c400f7b3e229c','2999-01-01T13:32:56.441+00:00','{"code":"failed_precondition","message":"declined","error":"declined"}',X'2A6F7665722074686520636172642773206C696D69742A');
CREATE INDEX "pipit_reply_expires" ON "pipit_reply" ("expires");
CREATE UNIQUE INDEX "Order_paymentId_key" ON "Order" ("paymentId");
DELETE FROM "sqlite_sequence";
INSERT INTO "sqlite_sequence" VALUES('Order',2);
COMMIT;
