/** A message of 20 fields and about 1 kB. */
export interface Order {
  id: number;
  customer: string;
  email: string;
  status: string;
  currency: string;
  total: number;
  tax: number;
  discount: number;
  paid: boolean;
  priority: number;
  createdAt: number;
  updatedAt: number;
  note: string;
  coupon: string;
  channel: string;
  warehouse: string;
  weight: number;
  address: { street: string; city: string; zip: string; country: string };
  tags: string[];
  items: { sku: string; name: string; quantity: number; price: number }[];
}

/** The order that all systems send. */
export const sampleOrder: Order = {
  id: 184_467,
  customer: "Ada Lovelace",
  email: "ada.lovelace@example.org",
  status: "confirmed",
  currency: "EUR",
  total: 1249.95,
  tax: 199.99,
  discount: 12.5,
  paid: true,
  priority: 3,
  createdAt: 1_760_000_000_000,
  updatedAt: 1_760_000_360_000,
  note: "Please ring twice; the door at the back is open until six in the evening.",
  coupon: "AUTUMN-2026",
  channel: "web",
  warehouse: "ROTTERDAM-4",
  weight: 12.75,
  address: { street: "12 Analytical Row", city: "London", zip: "N1 7AA", country: "GB" },
  tags: ["gift", "fragile", "express"],
  items: Array.from({ length: 8 }, (_, i) => ({
    sku: `SKU-${1000 + i}`,
    name: `Brass gear, size ${i + 1}`,
    quantity: i + 1,
    price: 19.99 + i,
  })),
};
