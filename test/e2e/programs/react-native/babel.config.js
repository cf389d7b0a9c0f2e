module.exports = {
  presets: ["module:@react-native/babel-preset"],
  // Only for Zod, so that Pipit must bundle with the preset alone.
  overrides: [
    {
      test: (path) => path?.includes("/node_modules/zod/"),
      plugins: ["@babel/plugin-transform-export-namespace-from"],
    },
  ],
};
