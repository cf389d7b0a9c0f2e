// `#utf8` without the `pipit-json-only` import condition.
export { readUtf8 } from "@pipit/codec/internal";
