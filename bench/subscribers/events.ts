/** The events that every server publishes: a chat room's messages. */

/** One message. */
export interface Post {
  readonly id: number;
  readonly author: string;
  readonly text: string;
  readonly sentAtMs: number;
}

/** Receives each event of a subscription. */
export type Listener = (post: Post) => void;

/** The service, for gRPC. */
export const protoText = `syntax = "proto3";
package bench;
message Room { string name = 1; }
message Post { uint32 id = 1; string author = 2; string text = 3; double sent_at_ms = 4; }
service Chat { rpc Watch(Room) returns (stream Post); }`;

const words = "the order has left our warehouse and will reach you before noon on Friday unless it snows".split(" ");
const endings = [".", "!", " in Zürich.", "?", " 👍"];

/** The kinds of text repeat after this many events. */
export const textKinds: number = endings.length;

/** Returns an event whose JSON has about `bytes` bytes. Two in five have text that is not ASCII. */
export function createPost(id: number, bytes: number): Post {
  const post = { id, author: `user${id % 97}`, text: "", sentAtMs: 1.8e12 + id };
  const length = bytes - JSON.stringify(post).length;
  for (let state = id + 1; post.text.length < length; ) {
    state = (state * 48_271) % 2_147_483_647;
    post.text += ` ${state % 7 === 0 ? state % 10_000 : words[state % words.length]}`;
  }
  post.text += endings[id % endings.length];
  // As it would come from a broker.
  return JSON.parse(JSON.stringify(post)) as Post;
}
