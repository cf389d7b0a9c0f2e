typedef string uuid

struct Parcel {
  1: uuid id
  2: list<uuid> parts
  3: map<uuid, uuid> owners
}

service Depot {
  Parcel put(1: uuid shelf, 2: Parcel parcel)
}
