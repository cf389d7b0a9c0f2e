// An older version of everything.thrift, which lacks fields, an enum value, union cases and an argument.
enum Color { RED = 1, GREEN = 2 }

struct Part {
  1: required string name
}

union Choice {
  1: string text
}

struct Everything {
  6: i64 large
  8: string text
  // The peers have `binary`, and send bytes that are not UTF-8.
  9: string data
  10: Color color
  12: Choice choice
  15: map<string, Part> parts
  18: i32 limit = 7
  20: list<Choice> choices
  400: required string last
}

exception Refused {
  1: string message
}

service Base {
  void ping()
}

service Peer extends Base {
  Everything echo(1: Everything value, 9: i32 unused) throws (1: Refused refused)
  string describe(1: Everything value, 9: i32 unused)
}

service WithUuids extends Peer {}
