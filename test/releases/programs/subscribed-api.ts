// A contract whose stream is a subscription if SUBSCRIPTION is set.
import { serverStream, service, string, struct } from "pipit";

const Text = struct({ text: string });
const options = process.env["SUBSCRIPTION"] === undefined ? {} : { subscription: true };

export const News = service("earlier.News", { watch: serverStream(Text, Text, options) });
