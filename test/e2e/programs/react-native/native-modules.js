// The part of `react-native` that `react-native-get-random-values` imports. The rest has hundreds of modules to compile.
exports.TurboModuleRegistry = require("./node_modules/react-native/Libraries/TurboModule/TurboModuleRegistry");
