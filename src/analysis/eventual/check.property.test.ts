// The references here visit every update for every read, which the checks must not do.
import fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Json, Operation } from '../../../checker/index.ts';
import type { PollResult } from '../../lib/log-records.ts';
import type { EventualModel, EventualResult } from '../../results/eventual.ts';
import { TimeSinceWriteHistogram } from '../staleness/time-since-write.ts';
import { checkEventualHistory, type EventualAnalysis } from './check.ts';
import {
  arbitraryRequests,
  FINAL_NS,
  NODES,
  type TimedRequest,
  toHistory,
  toOperations,
} from './testing/random-histories.ts';

const RUNS = { numRuns: 500 };
const small = fc.integer({ min: 0, max: 5 });
const isFinal = ({ invokeTime }: Operation): boolean => invokeTime >= FINAL_NS;
const succeeded = (operations: readonly Operation[], f: string) =>
  operations.filter((one) => one.f === f && one.outcome === 'ok');

function analyze(model: EventualModel, operations: readonly Operation[], nodes?: Json) {
  return checkEventualHistory(toHistory(operations, nodes), {
    name: '',
    model,
    describesReads: true,
  });
}

function count({ anomalies }: EventualResult, ...names: readonly string[]): number {
  return anomalies.reduce((sum, one) => sum + (names.includes(one.name) ? one.count : 0), 0);
}

/** @param isMissed - returns undefined if the read need not return the update */
function expectDelays<Update extends { readonly knownNs: number }>(
  { result, reads: measured }: EventualAnalysis,
  updates: readonly Update[],
  reads: readonly Operation[],
  isMissed: (read: Operation, update: Update) => boolean | undefined,
): void {
  expect(result.times === null).toBe(updates.length === 0);
  if (updates.length === 0) return;
  const curve = new TimeSinceWriteHistogram();
  const misses = reads.flatMap((read) =>
    updates.flatMap((update) => {
      const [ageNs, missed] = [read.invokeTime - update.knownNs, isMissed(read, update)];
      if (ageNs <= 0 || missed === undefined) return [];
      curve.record(ageNs, missed);
      return missed ? [{ read, update, ageNs }] : [];
    }),
  );
  const oldest = (some: typeof misses) => Math.max(0, ...some.map(({ ageNs }) => ageNs));
  const delays = updates
    .map((update) => oldest(misses.filter((miss) => miss.update === update)))
    .toSorted((a, b) => a - b);
  const at = (share: number) => delays[Math.ceil(share * delays.length) - 1];
  expect(result.times).toEqual({ p50Ns: at(0.5), p99Ns: at(0.99), maxNs: at(1) });
  expect(measured?.bins).toEqual(curve.bins());
  expect(measured?.rows[0]?.reads).toBe(reads.length);
  expect(measured?.stale.map((one) => [one.read.id, one.lateNs, one.versionsBehind])).toEqual(
    [...Map.groupBy(misses, ({ read }) => read.id)].map(([id, own]) => [
      id,
      oldest(own),
      own.length,
    ]),
  );
}

test('the check of a set equals a comparison of every read with every element', () => {
  const requests = arbitraryRequests(
    small.map((input) => ({ f: 'add', input, output: input })),
    fc.array(small, { maxLength: 8 }).map((output) => ({ f: 'read', input: null, output })),
  );
  const property = fc.property(requests.map(toOperations), (operations) => {
    const reads = succeeded(operations, 'read');
    const has = ({ output }: Operation, value: Json) => (output as Json[]).includes(value);
    const adds = Map.groupBy(
      operations.filter(({ f }) => f === 'add'),
      ({ input }) => input,
    );
    const known = [...adds].flatMap(([value, own]) => {
      const showing = reads.filter(
        (read) => has(read, value) && read.return > (own[0]?.invoke ?? 0),
      );
      const [proof] = [...succeeded(own, 'add'), ...showing].toSorted(
        (a, b) => a.returnTime - b.returnTime,
      );
      return proof === undefined ? [] : [{ value, knownNs: proof.returnTime, node: proof.node }];
    });
    const finalReads = reads.filter(isFinal);
    const misses = known
      .map(({ value, knownNs, node }) =>
        finalReads
          .filter((read) => knownNs < FINAL_NS || (knownNs < read.invokeTime && read.node === node))
          .filter((read) => !has(read, value)),
      )
      .filter(({ length }) => length > 0);
    const lost = misses.filter(({ length }) => length === finalReads.length).length;
    const analysis = analyze('eventual-set', operations);
    expect(count(analysis.result, 'lost-element')).toBe(lost);
    expect(count(analysis.result, 'missing-element')).toBe(misses.length - lost);
    expectDelays(analysis, known, reads, (read, { value }) => !has(read, value));
  });
  fc.assert(property, RUNS);
});

test.each([0, -3])('the check of a counter equals a list of all sums (amounts from %i)', (min) => {
  const requests = arbitraryRequests(
    fc.constantFrom(min, 2, 2, 2, 7).map((input) => ({ f: 'add', input, output: input })),
    fc.integer({ min, max: 20 }).map((output) => ({ f: 'read', input: null, output })),
  ).chain((drawn) =>
    fc.constantFrom(
      drawn,
      drawn.map((one) => ({ ...one, isOk: one.isOk && one.input !== 2 })),
    ),
  );
  const property = fc.property(requests.map(toOperations), (operations) => {
    const adds = operations.filter(({ f }) => f === 'add');
    const reads = succeeded(operations, 'read');
    let sums = [0];
    for (const { input, outcome } of adds)
      sums = [...sums.map((sum) => sum + Number(input)), ...(outcome === 'ok' ? [] : sums)];
    const analysis = analyze('eventual-counter', operations);
    const listSums = (read: Operation): readonly number[] =>
      isFinal(read)
        ? sums
        : adds
            .filter(({ invoke }) => invoke < read.return)
            .reduce((all, { input }) => all.concat(all.map((sum) => sum + Number(input))), [0]);
    expect(count(analysis.result, 'wrong-sum', 'missing-sum', 'excess-sum', 'unsent-value')).toBe(
      reads.filter((read) => !listSums(read).includes(Number(read.output))).length,
    );
    if (adds.some(({ input }) => Number(input) < 0)) return;
    let total = 0;
    const updates = succeeded(adds, 'add')
      .filter(({ input }) => input !== 0)
      .toSorted((a, b) => a.returnTime - b.returnTime)
      .map(({ input, returnTime }) => ({ knownNs: returnTime, sum: (total += Number(input)) }));
    expectDelays(analysis, updates, reads, ({ output }, { sum }) => Number(output) < sum);
  });
  fc.assert(property, RUNS);
});

/** Each message equals its offset, and is sent once. */
const LOG_REQUESTS = arbitraryRequests(
  small.map((offset) => ({ f: 'send', key: 'k', input: offset, output: offset })),
  fc.tuple(small, fc.array(small, { maxLength: 2 })).map(([from, offsets]) => ({
    f: 'poll',
    input: { k: from },
    output: { k: offsets.map((offset) => [offset, offset]) },
  })),
).map((requests) =>
  requests.filter(
    ({ f, input }, i) => f === 'poll' || requests.findIndex((one) => one.input === input) === i,
  ),
);

const offsetsOf = ({ output }: Pick<Operation, 'output'>) =>
  (output as PollResult)['k']?.map(([at]) => at) ?? [];

test('the check of a log equals a comparison of every poll with every message', () => {
  const property = fc.property(LOG_REQUESTS.map(toOperations), (operations) => {
    const [sends, polls] = [succeeded(operations, 'send'), succeeded(operations, 'poll')];
    const finalPolls = polls.filter(isFinal);
    const passes = (poll: Operation, offset: number) => offsetsOf(poll).some((at) => at >= offset);
    const shows = (node: string, offset: number): boolean => {
      const own = finalPolls.filter((poll) => poll.node === node);
      return own.some((poll) => passes(poll, offset) || (poll === own.at(-1) && !passes(poll, 0)));
    };
    const missing = sends
      .map(({ output }) => Number(output))
      .filter((offset) => polls.every((poll) => !offsetsOf(poll).includes(offset)))
      .filter((offset) => NODES.every((node) => shows(node, offset)));
    const lost = missing.filter((offset) => finalPolls.some((poll) => passes(poll, offset))).length;
    const analysis = analyze('kafka', operations);
    expect(count(analysis.result, 'lost-message')).toBe(lost);
    expect(count(analysis.result, 'unseen-message')).toBe(missing.length - lost);
    const records = [0, 1, 2, 3, 4, 5].flatMap((offset) => {
      const proofs = [
        ...sends.filter(({ output }) => output === offset),
        ...polls.filter((poll) => offsetsOf(poll).includes(offset)),
      ];
      const knownNs = Math.min(...proofs.map(({ returnTime }) => returnTime));
      return proofs.length === 0 ? [] : [{ offset, knownNs }];
    });
    expectDelays(analysis, records, polls, (poll, { offset }) =>
      offset < (poll.input as { k: number }).k ? undefined : !passes(poll, 0),
    );
  });
  fc.assert(property, RUNS);
});

test("a log of Jepsen has the verdict of the same log with each consumer's positions written out", () => {
  const property = fc.property(LOG_REQUESTS, (drawn) => {
    const positions = new Map<string, number>();
    const assignments = NODES.map((node) => {
      return {
        f: 'assign',
        input: ['k'],
        output: ['k'],
        node,
        isOk: true,
        startNs: 0,
        lengthNs: 0,
      };
    });
    const requests: readonly TimedRequest[] = [...assignments, ...drawn.filter(({ isOk }) => isOk)];
    const explicit = requests.map((request): TimedRequest => {
      if (request.f === 'assign') return { ...request, f: 'list_committed_offsets' };
      if (request.f === 'send') return request;
      const [from, offsets] = [positions.get(request.node) ?? 0, offsetsOf(request)];
      if (offsets.length > 0) positions.set(request.node, Math.max(...offsets) + 1);
      return { ...request, input: { k: from } };
    });
    const implicit = requests.map(({ key = '', ...request }): TimedRequest => {
      const { f, input, output } = request;
      if (f === 'send')
        return { ...request, input: [[f, key, input]], output: [[f, key, [output, input]]] };
      return f === 'poll' ? { ...request, input: [[f]], output: [[f, output]] } : request;
    });
    const [expected, actual] = [explicit, implicit].map((all) => {
      const operations = toOperations(all).map((one) => ({
        ...one,
        process: NODES.indexOf(one.node ?? ''),
      }));
      const { anomalies, undecided } = analyze('kafka', operations).result;
      return { undecided, anomalies: anomalies.map(({ name, count: times }) => [name, times]) };
    });
    expect(actual).toEqual(expected);
  });
  fc.assert(property, RUNS);
});
