import type { Writer } from "@pipit/codec";
import {
  defaultMaxFrameBytes,
  ErrorCode,
  FrameType,
  frameHeaderBytes,
  Http2Fault,
  max31,
  putFrameHeader,
  u16,
  u32,
} from "./frames.ts";

/** Identifiers of settings (RFC 9113, section 6.5.2). */
export const Setting = {
  headerTableSize: 1,
  enablePush: 2,
  maxConcurrentStreams: 3,
  initialWindowSize: 4,
  maxFrameSize: 5,
  maxHeaderListSize: 6,
} as const;

const settingBytes = 6;
const maxFrameSizeLimit = 0xffffff;

export function writeSettings(writer: Writer, settings: readonly (readonly [name: number, value: number])[]): void {
  const length = settings.length * settingBytes;
  writer.reserve(frameHeaderBytes + length);
  putFrameHeader(writer.view, writer.pos, length, FrameType.settings, 0, 0);
  writer.pos += frameHeaderBytes;
  for (const [name, value] of settings) {
    writer.view.setUint16(writer.pos, name);
    writer.view.setUint32(writer.pos + 2, value);
    writer.pos += settingBytes;
  }
}

/** Calls `apply` for each setting of a SETTINGS payload. @throws Http2Fault for an invalid length or value */
export function readSettings(
  bytes: Uint8Array,
  start: number,
  end: number,
  apply: (name: number, value: number) => void,
): void {
  if ((end - start) % settingBytes !== 0) throw new Http2Fault(ErrorCode.frameSizeError, "Invalid SETTINGS length");
  for (let pos = start; pos < end; pos += settingBytes) {
    const name = u16(bytes, pos);
    const value = u32(bytes, pos + 2);
    assertValue(name, value);
    apply(name, value);
  }
}

function assertValue(name: number, value: number): void {
  if (name === Setting.enablePush && value > 1) throw wrong("ENABLE_PUSH", value);
  if (name === Setting.initialWindowSize && value > max31) {
    throw wrong("INITIAL_WINDOW_SIZE", value, ErrorCode.flowControlError);
  }
  if (name === Setting.maxFrameSize && (value < defaultMaxFrameBytes || value > maxFrameSizeLimit)) {
    throw wrong("MAX_FRAME_SIZE", value);
  }
}

function wrong(name: string, value: number, code: number = ErrorCode.protocolError): Http2Fault {
  return new Http2Fault(code, `Invalid value ${value} for SETTINGS_${name}`);
}
