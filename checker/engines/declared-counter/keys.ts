import { withoutCounter } from '../../models/declared-counter.ts';
import type { Model } from '../../models/model.ts';
import type { KeyVerdict } from '../../verdict.ts';

/**
 * Checks the keys of a history, and yields each with its verdict.
 *
 * SAFETY: a violation that relies on the declared counter comes last. If another key has shown the
 * declaration to be wrong, its key is checked again without it.
 */
export function* checkEachKey<Part>(
  parts: readonly Part[],
  model: Model,
  check: (part: Part, model: Model, partsLeft: number) => KeyVerdict,
): Generator<readonly [Part, KeyVerdict], void> {
  const relying: (readonly [Part, KeyVerdict])[] = [];
  let wrong: KeyVerdict['counter'];
  for (const [i, part] of parts.entries()) {
    const verdict = check(part, model, parts.length - i);
    if (verdict.counter?.type === 'wrong') wrong ??= verdict.counter;
    if (verdict.counter?.type === 'relied-on') relying.push([part, verdict]);
    else yield [part, verdict];
  }
  for (const [i, [part, verdict]] of relying.entries()) {
    if (wrong === undefined) yield [part, verdict];
    else
      yield [part, { ...check(part, withoutCounter(model), relying.length - i), counter: wrong }];
  }
}
