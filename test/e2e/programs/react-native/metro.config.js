const { getDefaultConfig, mergeConfig } = require("@react-native/metro-config");

module.exports = mergeConfig(getDefaultConfig(__dirname), {
  // React Native's full setup needs the native modules of a screen. The app imports only the setup of networking.
  serializer: { getModulesRunBeforeMainModule: () => [] },
  resolver: {
    resolveRequest: (context, name, platform) =>
      context.resolveRequest(
        context,
        name === "react-native" ? require.resolve("./native-modules.js") : name,
        platform,
      ),
  },
});
