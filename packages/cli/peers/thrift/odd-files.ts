/** Files with every part of the language, as people write them. */
export const oddFiles: Readonly<Record<string, string>> = {
  "base.thrift": `namespace * base
enum Unit { CENT = 1, EURO = 100 }
struct Money { 1: i64 n, 2: Unit unit = Unit.EURO }
exception Gone {}
typedef list<Money> Purse
const i32 ONE = 1
service Base { void ping() throws (1: Gone gone) }
`,
  "types.thrift": `/* A comment */ # another
// and one more
namespace java com.shop (a = "b") namespace * shop.v1
cpp_include "<vector>"
include "base.thrift"

typedef i64 (js.type = "Long") Id
typedef map<Id, base.Purse> Purses
enum Status { OPEN PAID = 5; SENT, LOST = -1 (x = "y") AGAIN }

struct Order {
  1: required Id id
  2: optional base.Purse purse = [],
  5: map cpp_type "std::map" <string, set<double>> m (x = "y", z);
  i32 old
  i32 older;
  6: byte small = -0x10 7: i8 i8s 8: i16 i16s
  9: bool yes = true 10: bool no = 0
  11: binary bytes = 'x"y' 12: string text = "a\\tb\\"c\\\\'"
  13: uuid u = "00112233-4455-6677-8899-aabbccddeeff"
  14: base.Unit unit = base.Unit.CENT 15: base.Money fee = {"n": base.ONE, "unit": 1}
  16: Choice choice 17: Order & parent 18: list<i32> string 19: i32 struct 20: double x = -.5e1
  21: list<list<Status>> statuses = [[Status.OPEN], [5; 6], []]
} (deprecated, since = "2")

union Choice { 1: Order order 2: string text = "none" }
exception Empty {} (message = "none")
struct All xsd_all { 1: i32 a xsd_optional xsd_nillable }
`,
  "values.thrift": `include 'base.thrift'
enum Color { RED = 3 BLUE }
struct Point { 1: i32 x 2: double y = 1 3: Color color }
const i32 MAX = 0x10
const i64 BIG = 9007199254740991, const double HALF = 0.5;
const double WHOLE = 3
const string NAME = "x" const bool ON = true
const map<string, list<i32>> TABLE = {"a": [1, MAX; 3], 'b': []}
const set<Color> COLORS = [Color.RED, 4]
const Point ORIGIN = {"x": 1, "color": Color.BLUE}
const list<Point> POINTS = [{"x": 1}, {"x": 2, "y": 2.5}]
const i32 COPY = base.ONE
const i32 NUMBER = Color.BLUE
const base.Money FEE = {"n": 5, "unit": base.Unit.EURO}
`,
  "services.thrift": `include "base.thrift"
exception Busy { 1: i32 seconds } exception Lost {}
service Orders extends base.Base {
  /** get it */
  string get(1: string id = "a", 2: optional i32 n, 3: required bool all) throws (1: base.Gone gone, 3: Busy busy),
  oneway void log(1: string text) async void old()
  list<base.Money> all() (cached = "1"); void from(i32 a, i32 b) throws ()
}
enum return { one two } struct Names { 1: bool Name 2: bool name_ 3: bool name 4: bool user_name 5: bool userName }
struct Defaults { 1: set<return> some = [return.one] 2: base.Unit unit = Unit.CENT 3: map<string, return> all = {"a": 1} }
service Others extends Orders { Names names(1: Defaults defaults) } (x = "y")
service catch { void then(1: Names names) }
service Nothing {}
`,
};
