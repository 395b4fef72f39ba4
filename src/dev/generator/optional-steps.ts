import type { Json } from '../../../checker/index.ts';
import type { Completion, Invocation } from '../../contracts/client.ts';
import type { RangeBounds } from '../../contracts/transaction-steps.ts';
import { isMultiKeyTransaction } from '../../targets/key-prefix.ts';

type Step = readonly Json[];

/** Performs a transaction on a store that reads only by key, and whose transactions take no time. */
export async function performOptionalSteps(
  invocation: Invocation,
  perform: (invocation: Invocation) => Promise<Completion>,
): Promise<Completion> {
  if (!isMultiKeyTransaction(invocation)) return perform(invocation);
  const steps = invocation.value as readonly Step[];
  const plain = steps.map(toPlainSteps);
  const completion = await perform({ ...invocation, value: plain.flat() });
  if (completion.type !== 'ok' || !Array.isArray(completion.value)) return completion;
  const results = [...(completion.value as readonly Step[])];
  const value = steps.map((step, i) => {
    const own = results.splice(0, plain[i]?.length);
    if (step[0] !== 'range') return own[0] ?? step;
    const existing = own.filter(([, , read]) => [read ?? []].flat().length > 0);
    return step.with(
      2,
      existing.map((read) => read.slice(1)),
    );
  });
  return { ...completion, value };
}

function toPlainSteps(step: Step): readonly Step[] {
  if (step[0] !== 'range') return step[0] === 'wait' ? [] : [step];
  const [from, to] = step[1] as RangeBounds;
  const stem = from.replace(/\d+$/, '');
  const numberOf = (key: string): number => Number(key.slice(stem.length));
  const length = numberOf(to) - numberOf(from);
  return Array.from({ length }, (_, i) => ['r', `${stem}${numberOf(from) + i}`, null]);
}
