import { copiedKysely } from "../copied-stores.ts";
import { testLibrary } from "../suite.ts";

await testLibrary(copiedKysely);
