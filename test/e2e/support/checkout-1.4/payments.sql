-- A dump of payments.db after `npm start` in examples/checkout of Pipit 1.4. Only the year in which the replies expire was changed.
BEGIN TRANSACTION;
CREATE TABLE "Order" (
  "id" INTEGER NOT NULL PRIMARY KEY AUTOINCREMENT,
  "user" TEXT NOT NULL,
  "item" TEXT NOT NULL,
  "paymentId" INTEGER NOT NULL
);
CREATE TABLE "Payment" (
  "id" INTEGER NOT NULL PRIMARY KEY AUTOINCREMENT,
  "user" TEXT NOT NULL,
  "cents" INTEGER NOT NULL
);
INSERT INTO "Payment" VALUES(1,'ada',450);
INSERT INTO "Payment" VALUES(2,'bob',450);
CREATE TABLE "pipit_reply" (
  "id" TEXT NOT NULL PRIMARY KEY,
  "call" TEXT NOT NULL,
  "digest" TEXT NOT NULL,
  "expires" DATETIME NOT NULL,
  "error" TEXT,
  "body" BLOB
);
INSERT INTO "pipit_reply" VALUES('c6edcb7067e950240bde56b4d7d41792b2785100efa780f5ded87bb394938e34','["","shop.Payments/charge","1d830517a8b89cc68748c2071c27a35181a2cdd5d7987843edd18246b2223622","a5fa64fa11469ea7f2d8f3b0f8434033c3509e8ef5e79ea0714283e6aebc4e6a"]','415f4f8dc69edc3b844640b2a48f306e284a1da4b971cfee8da27b05c3cb5654','2999-01-01T13:32:11.727+00:00',NULL,X'01');
INSERT INTO "pipit_reply" VALUES('fcd8eb7ae0eb969b5874708f09e62a5c810c91cd62c631177c806c51f4f17fc4','["","shop.Payments/charge","8bb4315028f984482638afef1bf1f31fbf33ecd839fa651702cc83eb585750a8","049fb17133ed3c640eb1fe7bc715b07e1410a08780c119c283800bc37440fb49"]','6b4c5aac6b925843614d9692d7320c5102355cd7825ca54dc75c768b3314a9a4','2999-01-01T13:32:52.091+00:00',NULL,X'02');
INSERT INTO "pipit_reply" VALUES('f75e941e949e9cf3b7c3b991e191172be493754441752a101c42a1b41593c46d','["","shop.Payments/charge","1d99670796f90a5c5eed2ad474da755c44ef025a1f5b73cd71e0dde6b079e7bd","c94de64ecec4aad978d4399cfa5c107e3a76c01d669e05484389462c00144da6"]','a395c5f8b2bfa8d17942d1c4ddee16339e7bec9e1158dcfa340ffeeaaad30461','2999-01-01T13:32:56.554+00:00','{"code":"failed_precondition","message":"declined","error":"declined"}',X'2A6F7665722074686520636172642773206C696D69742A');
CREATE INDEX "pipit_reply_expires" ON "pipit_reply" ("expires");
CREATE UNIQUE INDEX "Order_paymentId_key" ON "Order" ("paymentId");
DELETE FROM "sqlite_sequence";
INSERT INTO "sqlite_sequence" VALUES('Payment',2);
COMMIT;
