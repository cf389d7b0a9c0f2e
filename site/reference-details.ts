import {
  type Comment,
  type CommentDisplayPart,
  type KindRouter,
  type ProjectReflection,
  type Reflection,
  ReflectionKind,
} from "typedoc";

/**
 * Returns the Markdown page with each doc comment that says more than its first paragraph. The site's search does not
 * index TypeDoc's pages, so it finds these comments here.
 *
 * @param router has built its pages
 */
export function detailsPage(project: ProjectReflection, router: KindRouter): string {
  // A member that several types inherit is listed once, under the type that declares it if that is exported.
  const reflections = Object.values(project.reflections).sort(
    (a, b) => Number(isInherited(a)) - Number(isInherited(b)),
  );
  const owners = new Map<string, Reflection>();
  for (const each of reflections) {
    const paragraphs = each.comment === undefined ? [] : paragraphsOf(each.comment);
    const text = paragraphs.join("\n\n");
    if (paragraphs.length > 1 && !owners.has(text)) owners.set(text, each);
  }
  const sections = [...owners]
    .map(([text, each]) => ({ text, name: nameOf(each), url: urlOf(each, router) }))
    .sort((a, b) => a.name.localeCompare(b.name, "en"))
    .map(({ text, name, url }) => `## \`${name}\`\n\n${text}\n\n[Declaration](/api/${url}){target="_self"}`);
  const introduction =
    "These are the longer doc comments of the [API reference](/reference.md), with their limits and rules.";
  return ["# Details of functions and options", introduction, ...sections].join("\n\n");
}

function isInherited(each: Reflection): boolean {
  return each.flags.isInherited || each.parent?.flags.isInherited === true;
}

function paragraphsOf(comment: Comment): string[] {
  const remarks = comment.getTags("@remarks").map(({ content }) => markdownOf(content));
  const errors = comment.getTags("@throws").map(({ content }) => `Throws ${markdownOf(content)}`);
  return [...markdownOf(comment.summary).split("\n\n"), ...remarks, ...errors].filter((text) => text !== "");
}

function markdownOf(parts: readonly CommentDisplayPart[]): string {
  const texts = parts.map(({ kind, text }) => {
    if (kind === "inline-tag") return `\`${text}\``;
    // Outside code, VitePress takes these characters for an element or an attribute.
    return kind === "code" ? text : text.replaceAll("<", "&lt;").replaceAll("{", "&#123;");
  });
  return texts.join("").trim();
}

/** The name below its module, such as `ServerOptions.reflection`. */
function nameOf(each: Reflection): string {
  const names: string[] = [];
  for (let at = each; at.parent !== undefined && !at.kindOf(ReflectionKind.Module); at = at.parent) {
    if (!at.kindOf([ReflectionKind.SomeSignature, ReflectionKind.TypeLiteral])) names.unshift(at.name);
  }
  return names.join(".");
}

/** The address of the page that has the declaration. */
function urlOf(each: Reflection, router: KindRouter): string {
  return router.hasOwnDocument(each) || each.parent === undefined
    ? router.getFullUrl(each)
    : urlOf(each.parent, router);
}
