import { NULL_VALUE_ID } from '../history/values.ts';
import {
  MICRO_OP_R_INDEX,
  MICRO_OP_W_INDEX,
  type MicroOpBuffer,
  SCALAR_LENGTH_MARKER,
} from './step-buffer.ts';

/** The spelling of a short step in JSON or EDN. A word holds four characters. */
export interface StepSyntax {
  readonly readWord: number;
  readonly writeWord: number;
  /** The offset of the separator after the function. */
  readonly headLength: number;
  readonly separator: number;
  readonly nilWord: number;
  readonly nilLength: number;
}

const toWord = (text: string): number =>
  new DataView(new TextEncoder().encode(text).buffer).getInt32(0, true);

export function describeStepSyntax(isEdn: boolean): StepSyntax {
  return {
    readWord: toWord(isEdn ? '[:r ' : '["r"'),
    writeWord: toWord(isEdn ? '[:w ' : '["w"'),
    headLength: isEdn ? 3 : 4,
    separator: (isEdn ? ' ' : ',').charCodeAt(0),
    nilWord: toWord(isEdn ? 'nil]' : 'null'),
    nilLength: isEdn ? 3 : 4,
  };
}

/**
 * Scans consecutive steps such as `["w",1,2]` and `[:r 1 nil]`, whose keys and values are small
 * integers. Most bytes of a history of registers belong to such steps.
 *
 * @param view - a view of `bytes`, in which a newline must follow
 * @returns the offset after the last such step, or `start` if there is none
 */
export function scanShortSteps(
  bytes: Uint8Array,
  view: DataView,
  start: number,
  syntax: StepSyntax,
  steps: MicroOpBuffer,
): number {
  // A bundle turns the constants of a module into variables, which would slow this loop down.
  const SPACE = 0x20;
  const ZERO = 0x30;
  const CLOSE_LIST = 0x5d;
  const INLINE_DIGITS_MAX = 9;
  const { separator } = syntax;
  const lastWord = bytes.length - 4;
  let end = start;
  for (let at = start; at <= lastWord;) {
    const head = view.getInt32(at, true);
    if (head !== syntax.readWord && head !== syntax.writeWord) break;
    at += syntax.headLength;
    let key = 0;
    let value = 0;
    for (let operand = 0; operand < 2; operand++) {
      if (bytes[at++] !== separator) return end;
      if (bytes[at] === SPACE) at++;
      const first = at;
      key = value;
      value = 0;
      for (let digit; (digit = (bytes[at] as number) - ZERO) >>> 0 <= 9; at++)
        value = (Math.imul(value, 10) + digit) | 0;
      if (at === first) {
        if (at > lastWord || view.getInt32(at, true) !== syntax.nilWord) return end;
        value = NULL_VALUE_ID;
        at += syntax.nilLength;
      } else if (at > first + INLINE_DIGITS_MAX || (bytes[first] === ZERO && at > first + 1))
        return end;
    }
    if (bytes[at++] !== CLOSE_LIST) break;
    steps.add(
      head === syntax.readWord ? MICRO_OP_R_INDEX : MICRO_OP_W_INDEX,
      key,
      value,
      SCALAR_LENGTH_MARKER,
    );
    end = at;
    if (bytes[at++] !== separator) break;
    if (bytes[at] === SPACE) at++;
  }
  return end;
}
