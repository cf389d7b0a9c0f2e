import { typeOrmOnPostgres } from "../libraries.ts";
import { testLibrary } from "../suite.ts";
import { withStoreOf14 } from "./manual-1-4.ts";

await testLibrary(withStoreOf14(typeOrmOnPostgres, "typeorm-store.ts"));
