import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { nodeId } from '../../contracts/names.ts';
import { findRoundTripNs } from '../../contracts/round-trips.ts';
import { DEFAULT_RUN_FLAGS, type GivenOptions } from '../../lib/options/values.ts';
import { findCommonSettings } from '../../experiments/hunt/trial-settings.ts';
import { describePlan } from '../../experiments/run/text.ts';
import { revisePlan } from '../run-plan.ts';
import { planFlat } from '../../dev/testing/flat-plan.ts';

const REGIONS = { regions: ['us', 'zürich'], rtt: { us: { zürich: '80ms', us: '2ms' } } };

const configure = (options: GivenOptions) =>
  planFlat({ ...DEFAULT_RUN_FLAGS, nodes: '3', ...options });

function saveFile(content: object): string {
  const directory = mkdtempSync(path.join(tmpdir(), 'gong-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = path.join(directory, 'regions.json');
  writeFileSync(file, Buffer.isBuffer(content) ? content : JSON.stringify(content));
  return file;
}

test('a duration applies to every link, including those of spares', async () => {
  const config = await configure({ rtt: '40ms', spares: '1' });
  expect(config.roundTrips?.links.map((one) => one.roundTripNs)).toEqual(Array(12).fill(40e6));
  expect(describePlan(config)).toContain('rtt       40 ms between all nodes');
});

test('nodes take the regions in turn unless the file places them', async () => {
  const rtt = saveFile({ ...REGIONS, nodes: { n3: 'zürich', n9: 'us' } });
  const { roundTrips } = await configure({ rtt, spares: '2' });
  const between = (from: string, to: string) =>
    findRoundTripNs(roundTrips, { from: nodeId(from), to: nodeId(to) }) / 1e6;
  expect(['n2', 'n3', 'n4', 'n5'].map((node) => between(node, 'n1'))).toEqual([80, 80, 80, 2]);
  expect([between('n1', 'n2'), between('n2', 'n3')]).toEqual([80, 0]);
  expect(roundTrips?.description).toBe(
    'within us 2 ms, us to zürich 80 ms (n1 n5 in us, n2 n3 n4 in zürich)',
  );
});

test('a measured matrix is averaged and rounded, and the plan says so', async () => {
  const us = { us: '0.4ms', zürich: '80.2ms' };
  const rtt = saveFile({ ...REGIONS, rtt: { us, zürich: { us: '80.9ms', zürich: '700us' } } });
  expect((await configure({ rtt, spares: '1' })).roundTrips?.description).toBe(
    'us to zürich 80.55 ms, within zürich 1 ms (n1 n3 in us, n2 n4 in zürich; times below 1 ms rounded; means of both directions)',
  );
});

test.each(['utf8', 'utf16le'] as const)('a %s file may have a BOM and CRLF', async (encoding) => {
  const text = `\uFEFF${JSON.stringify(REGIONS, null, 2).replaceAll('\n', '\r\n')}`;
  const { roundTrips } = await configure({ rtt: saveFile(Buffer.from(text, encoding)) });
  expect(roundTrips?.description).toContain('us to zürich 80 ms');
});

test.each([
  [{ rtt: {} }, 'lacks the time between us and zürich'],
  [{ rtt: { us: { zürich: 80 } } }, 'rtt.us.zürich: expected a duration'],
  [{ rtt: { us: { eu: '1ms' } } }, 'eu is not one of the regions'],
  [{ rtt: { us: { zürich: '80ms' }, zürich: { us: '800ms' } } }, 'differs too much from'],
  [{ rtt: { us: { zürich: '11s' } } }, 'at most 10s'],
  [{ rtt: { us: { zürich: '-1ms' } } }, 'expected a duration'],
  [{ regions: ['us', 'us'] }, 'appears twice'],
  [{ regions: ['a\nb'] }, 'printable'],
  [{ nodes: { node1: 'us' } }, 'nodes.node1'],
  [{ nodes: { n1: 'eu' } }, 'nodes.n1'],
  [{ jitter: '1ms' }, 'jitter'],
])('a file with %j is rejected', async (change, why) => {
  await expect(configure({ rtt: saveFile({ ...REGIONS, ...change }) })).rejects.toMatchObject({
    code: 'GONG-E985',
    why: expect.stringContaining(why),
  });
});

test('the refusal of a file with very many regions lists only the first ones', async () => {
  const regions = Array.from({ length: 30_000 }, (_, i) => `zone-${i}`);
  const rtt = saveFile({ regions, rtt: { 'zone-0': { mars: '9s' } } });
  await expect(configure({ rtt })).rejects.toMatchObject({
    code: 'GONG-E985',
    why: expect.stringMatching(/mars is not one of .*zone-9 and 29990 more$/),
  });
});

test.each(['40', '-1ms', '10us', '11s', '', 'missing.json'])(
  '--rtt %j is rejected',
  async (rtt) => {
    await expect(configure({ rtt })).rejects.toMatchObject({ code: 'GONG-E985' });
  },
);

test.each([
  { nodes: '1' },
  { cluster: 'docker' },
  { target: 'cockroachdb' },
  { endpoints: 'http://127.0.0.1:1,http://127.0.0.1:2' },
])('%j refuses every time but zero', async (options) => {
  const read = (rtt: string) => planFlat({ ...DEFAULT_RUN_FLAGS, ...options, rtt });
  await expect(read('40ms')).rejects.toMatchObject({ code: 'GONG-E986' });
  expect((await read('0ms')).roundTrips?.links ?? []).toEqual([]);
});

test('a measurement keeps the link proxies only with --rtt', async () => {
  const measure = async (options: GivenOptions) =>
    revisePlan(await configure(options), { purpose: 'benchmark' }).system;
  expect((await measure({})).hasDirectLinks).toBe(true);
  expect((await measure({ rtt: '0ms' })).hasDirectLinks).toBe(false);
});

test('timeouts of a few round trips cause warnings', async () => {
  expect((await configure({ rtt: '10ms' })).warnings).toEqual([]);
  expect((await configure({ rtt: '1s' })).warnings).toEqual([
    expect.stringContaining('operation timeout'),
    expect.stringContaining('election timeout'),
  ]);
});

test('a rate that needs more clients causes a warning', async () => {
  const options = { rtt: '80ms', rate: '200/s' };
  expect((await configure(options)).warnings.join()).toContain('--concurrency 32');
  expect((await configure({ ...options, concurrency: '32' })).warnings).toEqual([]);
});

test('the final reads get more time', async () => {
  expect((await configure({ rtt: '100ms' })).limits).toMatchObject({
    convergeNs: 2e9,
    finalReadsNs: 40e9,
  });
});

test('a hunt shortens the election timeout only if the round trips allow that', async () => {
  const namesAt = async (rtt: string) => Object.keys(findCommonSettings(await configure({ rtt })));
  expect(await namesAt('5ms')).toContain('raft.electionTimeout');
  expect(await namesAt('150ms')).not.toContain('raft.electionTimeout');
});
