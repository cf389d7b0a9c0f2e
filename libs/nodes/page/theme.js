/*
 * Sets the colour scheme: light, dark, or the system's. It is an attribute of the document, which the style sheet uses. Code that draws on
 * a canvas listens for the event "themechange".
 */
(() => {
  const key = "pipit-theme";
  const choices = ["system", "light", "dark"];
  const root = document.documentElement;

  function stored() {
    try {
      return localStorage.getItem(key) ?? "system";
    } catch {
      return "system"; // storage may be forbidden; the page works without it
    }
  }

  /** @param {string} choice */
  function apply(choice) {
    root.dataset.theme = choice;
    const button = document.getElementById("theme");
    if (button !== null) button.textContent = { light: "Light", dark: "Dark" }[choice] ?? "Auto";
    dispatchEvent(new Event("themechange"));
  }

  apply(stored());
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => apply(stored()));
  addEventListener("DOMContentLoaded", () => {
    apply(stored());
    document.getElementById("theme")?.addEventListener("click", () => {
      const next = choices[(choices.indexOf(stored()) + 1) % choices.length] ?? "system";
      try {
        localStorage.setItem(key, next);
      } catch {
        // without storage the choice lasts until the page is loaded again
      }
      apply(next);
    });
  });
})();
