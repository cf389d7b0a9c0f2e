namespace * peers

struct Patch {
  1: optional string name
  2: optional string email
  3: i32 age = 0
}

struct User {
  1: string name
  2: i32 balance
  3: optional i32 limit
}

service Users {
  User update(1: Patch request)
}
