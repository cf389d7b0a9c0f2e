import type { Theme } from "vitepress";
import DefaultTheme from "vitepress/theme";
import { copyAddedLines } from "./copy-added-lines.ts";
import "./style.css";

export default {
  extends: DefaultTheme,
  enhanceApp() {
    if (!import.meta.env.SSR) addEventListener("click", copyAddedLines);
  },
} satisfies Theme;
