import { longRegistryRows } from "./registry-rows.ts";
import { testResets } from "./reset-table.ts";

testResets(longRegistryRows);
