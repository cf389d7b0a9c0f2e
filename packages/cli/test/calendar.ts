import { date, serverStream, service, string, struct, unary } from "pipit";

const Day = struct({ day: date });

export const Calendar = service("test.Calendar", { year: unary(Day, string), days: serverStream(Day, date) });
