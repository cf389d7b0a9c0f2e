import { copiedDrizzle } from "../copied-stores.ts";
import { testLibrary } from "../suite.ts";

await testLibrary(copiedDrizzle);
