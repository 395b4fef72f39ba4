import { columnsOf, type HistoryEvent, MODELS, pair } from '../../../../checker/index.ts';
import { assert, defined } from '../../../lib/assert.ts';
import { SECOND } from '../../../lib/duration.ts';
import { buildSequentialHistory, type Step } from '../../anomalies/testing/steps.ts';
import type { LoadedHistory } from '../../histories/read.ts';
import { reportStaleness } from '../files/report-staleness.ts';
import type { StalenessReport } from '../report.ts';

export function measureEvents(
  model: string,
  events: readonly HistoryEvent[],
  finalReadsNs: number,
): StalenessReport {
  const paired = pair(events);
  assert(paired.ok, 'the events do not pair up into operations');
  const columns = columnsOf(paired.history.operations, paired.history.refused);
  const history = { columns, nemesis: [] } as unknown as LoadedHistory;
  return reportStaleness(history, defined(MODELS.get(model), 'the model is unknown'), {
    readMode: null,
    finalReadsNs,
  });
}

/**
 * Measures a sequential history with one event per second. `w1` writes 1, `r1` reads 1, `r0` reads null, and `c2` is
 * a compare-and-set from 1 to 2. The suffix `?` omits the response, `@b` names a key, and `*5`
 * repeats the step. The final reads follow the word `final`.
 */
export function measureSteps(text: string): StalenessReport {
  const { events, finalReadsNs } = buildSequentialHistory(text.split(' ').flatMap(parseSteps));
  const timed = events.map((event) => ({ ...event, time: event.time * SECOND }));
  return measureEvents('cas-register', timed, finalReadsNs * SECOND);
}

function parseSteps(word: string): readonly (Step | 'final')[] {
  if (word === 'final') return [word];
  const match = /^([wrc])(\d+)(\?)?(?:@(\w))?(?:\*(\d+))?$/.exec(word);
  assert(match !== null, `${word} is no step`);
  const [, f, digits, unknown, key = 'a', count = 1] = match;
  const value = Number(digits);
  const mutation =
    f === 'w'
      ? { f: 'write', input: value }
      : { f: 'cas', input: [value === 1 ? null : value - 1, value] };
  const step: Step = {
    ...(f === 'r' ? { f: 'read', output: value === 0 ? null : value } : mutation),
    key,
    type: unknown === undefined ? 'ok' : 'info',
  };
  return Array.from({ length: Number(count) }, () => step);
}
