/** The only list of what `pipit check` cannot judge. The seeded search of contract edits excuses nothing else. */

/** The limits of a check of a snapshot. */
export const notJudgedInSnapshot: string = `With a snapshot, the check cannot judge the following. Review such edits yourself.

  Code and rules that a snapshot does not show:
  - the code of refinements, transforms and computed defaults, such as .refine() and .trim(). The check notices when
    you add or remove such a rule, but not when you edit it. The snapshot's table "hiddenRules" lists these rules
  - the class of a z.instanceof(), other than a Temporal class
  - the bounds of a date, which a module often computes as it loads
  - pipes, maps and sets of validators other than Zod, or in a snapshot without the table "innerSchemas", and more
    than 64 of Zod's that are nested over 4 deep
  - messages that are declared by types alone, or whose validator has no JSON Schema. A warning names them
  - the undeclared fields of a loose object
  - what a catch makes of an absent value
  - numeric enums other than z.enum, or in a snapshot without the table "numericEnums". Only the number is sent, so
    write each member's number, and keep it

  Moves, which look like a removal and an unrelated addition:
  - an optional field that moves into a new object or out of a removed one
  - refinements, transforms and numeric enums that move between a union's cases
  - refinements and transforms in a schema with an id, if one message uses that schema twice

  Other peers:
  - old servers. Deploy servers first, and do not roll them back once new clients run
  - clients that send plain JSON, or were generated from OpenAPI. They have no fallback for a new enum value
  - gRPC and Thrift clients. Check their .proto or .thrift file too
  - UDP, which rejects any change of a method's messages or errors

  The check compares two versions, so it also misses values that do not arrive between equal versions either.`;

/** The limits of a check of a `.proto` or `.thrift` file. */
export const notJudgedInIdl: string = `With a .proto or .thrift file, the check cannot judge:
  - validation rules, and Pipit's native and HTTP clients. Check a snapshot too, also for gRPC and Thrift clients
  - what is not verified: the parts that it lists after "Not verified"
  - integers that the file's type cannot hold
  - whether a struct's empty list or map arrives as absent or null
  - changes of an imported file that git ignores, or that is outside the repository`;

/** The output of `pipit help check`. */
export const checkHelp: string = `Usage: pipit check CONTRACT FILE [--against REF] [-I DIR]

CONTRACT is the module that exports your contracts. FILE is a snapshot (.json) that "pipit export" wrote, or a .proto
or .thrift file. The check fails, with exit code 1, if FILE does not match the contracts. With --against, it also fails
if a client of the git revision REF would fail a call or lose a value.

For a snapshot, it prints each change once, and then its verdict:
  added, removed, changed   a compatible change
  not judged, warning       a change that you must review yourself. It does not fail the check
  breaking                  a change that fails the check. To accept it, run the command that the verdict prints
  accepted                  a breaking change that "pipit export --accept" has recorded since REF

${notJudgedInSnapshot}

${notJudgedInIdl}`;

/** The last line of a snapshot's check that has passed. */
export const limitsOfSnapshots =
  "The check cannot read the code in .refine() and .transform(). Its other limits: pipit help check";

/** The last line of a check of a `.proto` or `.thrift` file that has passed. */
export const limitsOfIdl =
  "For validation rules and Pipit's own clients, check a .json snapshot too. Other limits: pipit help check";

/** Says that a check has failed because the revision `against` lacks the file, so that no client was judged. */
export function missingInRevision(path: string, against: string): string {
  return `${path} does not exist in ${against}. Omit --against until that revision has the file`;
}
