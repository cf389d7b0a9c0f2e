/** Makes the 100 records that servers return. */
export function makeRecords() {
  return Array.from({ length: 100 }, (_, i) => ({
    id: `rec-${String(i * 7919).padStart(12, "0")}`,
    title: `A title of the record ${i}`,
    quantity: i + 1,
    created: { seconds: 1_700_000_000 + i, nanos: 123_000_000 },
    labels: { region: "eu-west-1", tier: "standard" },
  }));
}
