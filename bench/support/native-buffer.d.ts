/** Methods of Node's buffers that are missing in its types, as of Node 20. */
interface Buffer {
  latin1Write(text: string, offset: number): number;
  latin1Slice(start: number, end: number): string;
  utf8Write(text: string, offset: number): number;
  utf8Slice(start: number, end: number): string;
  ucs2Write(text: string, offset: number): number;
  ucs2Slice(start: number, end: number): string;
}
