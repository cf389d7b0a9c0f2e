-- Converts a file of this example from Pipit 1.4, which created an order only after its payment. A new project does not need this.
BEGIN IMMEDIATE;
ALTER TABLE "Order" RENAME TO "PaidOrder";
CREATE TABLE "Order" (
  "id" INTEGER NOT NULL PRIMARY KEY AUTOINCREMENT,
  "key" TEXT NOT NULL,
  "user" TEXT NOT NULL,
  "item" TEXT NOT NULL,
  "cents" INTEGER NOT NULL,
  "state" TEXT NOT NULL DEFAULT 'charging',
  "paymentId" INTEGER,
  "due" DATETIME
);
-- These were the prices of all items that could be paid.
INSERT INTO "Order" ("id", "key", "user", "item", "cents", "state", "paymentId")
SELECT "id", hex(randomblob(16)), "user", "item", CASE "item" WHEN 'tea' THEN 450 WHEN 'cake' THEN 600 END, 'paid', "paymentId"
FROM "PaidOrder";
DROP TABLE "PaidOrder";
-- A failed call has left no order, so its duplicate may run.
DELETE FROM "pipit_reply" WHERE "call" LIKE '%"shop.Orders/place"%' AND "error" IS NOT NULL;
-- A stored reply was the order's id and the payment's id. Keep the first varint, which ends with a byte below 0x80.
UPDATE "pipit_reply" SET "body" = substr("body", 1, CASE
  WHEN substr("body", 1, 1) < x'80' THEN 1
  WHEN substr("body", 2, 1) < x'80' THEN 2
  WHEN substr("body", 3, 1) < x'80' THEN 3
  WHEN substr("body", 4, 1) < x'80' THEN 4
  ELSE 5
END) WHERE "call" LIKE '%"shop.Orders/place"%';
COMMIT;
