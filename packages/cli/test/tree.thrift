namespace * example

struct Tree {
  1: string name
  2: optional list<Tree> children
}

exception TooDeep {
  1: i32 depth
}

service Trees {
  Tree copy(1: Tree tree) throws (1: TooDeep error)
  oneway void water(1: i32 litres)
}
