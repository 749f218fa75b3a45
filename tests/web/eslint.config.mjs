// The lint of new JavaScript; tests/tidy/scripts.py runs it.
import js from "@eslint/js";

// TypeScript finds undefined names, and knows those of the browser and of Node.js.
export default [js.configs.recommended, { rules: { "no-undef": "off", eqeqeq: "error" } }];
