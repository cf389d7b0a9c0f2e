import { quickHttpRows } from "./http-rows.ts";
import { testResets } from "./reset-table.ts";

testResets(quickHttpRows);
