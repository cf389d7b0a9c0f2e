/** The name of the `.proto` file, and of its generated module, for each package of the suite's test messages. */
export const modules: Readonly<Record<string, string>> = {
  "protobuf_test_messages.proto2": "test_messages_proto2",
  "protobuf_test_messages.proto3": "test_messages_proto3",
  "protobuf_test_messages.editions": "test_messages_edition2023",
  "protobuf_test_messages.editions.proto2": "test_messages_proto2_editions",
  "protobuf_test_messages.editions.proto3": "test_messages_proto3_editions",
  "protobuf_test_messages.edition_unstable": "test_messages_edition_unstable",
};
