import { string, struct } from "@pipit/codec";

const Text = struct({ text: string });

export const echo = (text) => Text.decode(Text.encode({ text })).text;
