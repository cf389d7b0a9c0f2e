namespace go files

enum Mode { SLOW = 1, FAST = 2 }

struct Upload {
  1: optional bool verify = true
  2: optional Mode mode = Mode.FAST
  3: optional string folder = "inbox"
  4: optional i32 retries = 3
}

service Files { Upload put(1: Upload upload) }
