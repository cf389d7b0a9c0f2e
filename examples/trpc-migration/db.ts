// Stands for your database.
export type Account = { id: string; isAdmin: boolean };
export type Db = typeof db;
type Post = { id: number; title: string; author: string };

const posts = new Map<number, Post>();
let lastId = 0;
export const db = {
  find: (id: number) => posts.get(id),
  add: (title: string, author: string): Post => db.save({ id: ++lastId, title, author }),
  save(post: Post) {
    posts.set(post.id, post);
    return post;
  },
  remove: (id: number) => posts.delete(id),
};

const sessions = new Map<string, Account>([
  ["Bearer ada-token", { id: "ada", isAdmin: false }],
  ["Bearer grace-token", { id: "grace", isAdmin: true }],
]);
export const userOf = (token = "") => sessions.get(token);
