import type { Operation } from '../../history/history.ts';
import { show } from '../../models/register.ts';
import type { Phrases } from '../phrases.ts';
import { besideRefused } from '../refused.ts';
import type { Scene } from '../sentence.ts';
import type { WholeHistory } from '../whole-history.ts';

/**
 * Explains a wrong result of a counter that only grows: less than the acknowledged additions, more
 * than all that were requested, or the same sum after two different additions.
 */
export function countSentence({ strong, all, whole, say }: Scene): string | undefined {
  if (all.some(({ f, input }) => f !== 'read' && Number(input) < 0)) return undefined;
  const tellers = strong.filter(({ f }) => f !== 'add');
  return tooFew(tellers, whole, say) ?? tooMany(tellers, whole, say) ?? toldTwice(tellers, say);
}

interface Additions {
  readonly count: number;
  readonly sum: number;
  /** The last of them to be acknowledged. */
  readonly last: Operation | undefined;
}

/** Adds up what began before a position and, if given, was acknowledged before another one. */
function additions(
  whole: WholeHistory,
  until: number,
  acknowledgedBy: number = Infinity,
): Additions {
  let count = 0;
  let sum = 0;
  let last: Operation | undefined;
  for (const each of whole.begun(until)) {
    if (each.f === 'read' || (acknowledgedBy < Infinity && each.return >= acknowledgedBy)) continue;
    count++;
    sum += Number(each.input);
    if (last === undefined || each.return > last.return) last = each.copy();
  }
  return { count, sum, last };
}

function additionsOf(count: number): string {
  return `${count} ${count === 1 ? 'addition' : 'additions'}`;
}

function tooFew(
  tellers: readonly Operation[],
  whole: WholeHistory,
  say: Phrases,
): string | undefined {
  for (const one of tellers) {
    const { count, sum, last } = additions(whole, one.invoke, one.invoke);
    const own = one.f === 'read' ? 0 : Number(one.input);
    if (typeof one.output !== 'number' || sum + own <= one.output || last === undefined) continue;
    const its = own === 0 ? '' : `, and it added ${own}`;
    return (
      `${say.named(one)} returned ${one.output}, but ${additionsOf(count)} of ${sum} in all had been ` +
      `acknowledged by then, the last ${say.completedBy(last)}${its}`
    );
  }
  return undefined;
}

function tooMany(
  tellers: readonly Operation[],
  whole: WholeHistory,
  say: Phrases,
): string | undefined {
  for (const one of tellers) {
    const { count, sum } = additions(whole, one.return);
    if (typeof one.output !== 'number' || one.output <= sum) continue;
    const refused = whole.refused(({ f, input }) => f !== 'read' && Number(input) > 0, {
      until: one.return,
    });
    const which = count === 0 ? 'nothing' : `no more than ${sum}`;
    const how = count === 0 ? '' : `, by ${additionsOf(count)}`;
    return (
      `${say.named(one)} returned ${one.output}, but ${which} had been asked for by then${how}` +
      besideRefused(refused, say)
    );
  }
  return undefined;
}

/** If something is added each time, no two `incr` can return the same sum. */
function toldTwice(tellers: readonly Operation[], say: Phrases): string | undefined {
  const incrs = tellers.filter(({ f, input }) => f === 'incr' && Number(input) > 0);
  for (const [i, one] of incrs.entries()) {
    const other = incrs.slice(i + 1).find(({ output }) => output === one.output);
    if (other === undefined) continue;
    return (
      `${say.named(one)} returned ${show(one.output)}, and so did ${say.named(other)}: ` +
      'one of them did not count'
    );
  }
  return undefined;
}
