import { runCommand } from "../src/run-command.ts";

/** Runs a command line. Returns what it prints, and its exit code. */
export async function pipit(
  args: readonly string[],
  input = "",
  environment: Readonly<Record<string, string>> = {},
  pause = async (): Promise<void> => undefined,
) {
  const [out, errors]: [string[], string[]] = [[], []];
  const code = await runCommand(args, {
    print: async (line) => void out.push(line),
    printError: (line) => void errors.push(line),
    inputText: async () => input,
    async *inputLines() {
      yield* input.split("\n");
    },
    pause,
    version: () => "1.2.3",
    environment,
  });
  return { code, out: out.join("\n"), errors: errors.join("\n") };
}
