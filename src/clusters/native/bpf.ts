/** Builds and installs seccomp filters. See seccomp(2). */
import { call, IS_ARM, struct } from './calls.ts';
import type { SeccompFilter } from './launch-command.ts';

/** A BPF instruction is two words: the operation with its jump distances, and the operand. */
export type Code = readonly number[];

const AUDIT_ARCH = IS_ARM ? 0xc000_00b7 : 0xc000_003e;

const load = (offset: number): Code => [0x20, offset];
const branch = (operation: number, value: number, body: readonly Code[]): Code => {
  const words = body.flat();
  return [operation | ((words.length / 2) << 24), value, ...words];
};

/** Loads 32 bits of an argument, which the following conditions test. */
export const loadArgument = (position: number, half: 'low' | 'high' = 'low'): Code =>
  load(16 + 8 * position + (half === 'low' ? 0 : 4));
export const ifEqual = (value: number, ...body: readonly Code[]): Code => branch(0x15, value, body);
export const ifAnyBit = (bits: number, ...body: readonly Code[]): Code => branch(0x45, bits, body);
export const keepBits = (bits: number): Code => [0x54, bits];

export const ANY_BIT = 0xffff_ffff;
export const ALLOW: Code = [0x06, 0x7fff_0000];
export const NOTIFY_LISTENER: Code = [0x06, 0x7fc0_0000];
export const STOP_FOR_TRACER: Code = [0x06, 0x7ff0_0000];
/** Skips the call. With 0, the call appears to succeed. */
export const returnErrno = (errno: number): Code => [0x06, 0x0005_0000 | errno];

/**
 * @param rules - each tests the number of the call, and ends with an action
 * @param foreign - the action for the calls of another architecture
 */
export function buildFilter(
  rules: readonly Code[],
  foreign: Code,
  flags: number = 0,
): SeccompFilter {
  const native = ifEqual(AUDIT_ARCH, load(0), ...rules, ALLOW);
  return { words: [load(4), native, foreign].flat(), flags };
}

/** Filters the calling thread and all its future children, and returns the result of `seccomp`. */
export function installFilter({ words, flags }: SeccompFilter): number {
  const program = Uint32Array.from(words);
  const [NO_NEW_PRIVS, SET_FILTER] = [38, 1];
  call('prctl', NO_NEW_PRIVS, 1);
  return call('seccomp', SET_FILTER, flags, struct(program.length / 2, program));
}
