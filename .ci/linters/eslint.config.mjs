import js from "@eslint/js";
import globals from "globals";

export default [
  js.configs.recommended,
  { files: ["**/*.mjs", "**/*.cjs"], languageOptions: { globals: globals.node } },
  { files: ["**/*.js"], languageOptions: { globals: { ...globals.browser, ...globals.node } } },
  { files: ["**/*.test.js"], languageOptions: { globals: globals.jest } },
];
