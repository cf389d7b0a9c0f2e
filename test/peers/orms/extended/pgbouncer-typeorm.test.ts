import { typeOrmOnPostgres } from "../libraries.ts";
import { testLibrary } from "../suite.ts";

await testLibrary(typeOrmOnPostgres, { pgBouncer: true });
