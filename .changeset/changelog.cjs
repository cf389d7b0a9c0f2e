// Formats changelog entries without commit hashes. All packages share one version, so dependency updates are left out.
// A changeset that starts with a heading is a section of its own, and any other is a list item.
module.exports = {
  getReleaseLine: async ({ summary }) =>
    summary.startsWith("### ") ? `${summary}\n` : `- ${summary.replaceAll(/\n(?=.)/g, "\n  ")}`,
  getDependencyReleaseLine: async () => "",
};
