import { expect, test } from 'vitest';
import { jsonl, run } from '../check/testing/commands.ts';

const call = (client: string, op: string, value: unknown, start_ms: number) => ({
  client,
  op,
  value,
  start_ms,
  end_ms: start_ms + 10,
});

test('--merge measures the logs of several clients as one history', async () => {
  const logs = [
    jsonl(call('a', 'write', 1, 0), call('a', 'write', 2, 100)),
    jsonl(call('a', 'read', 1, 500)),
  ];
  const output = await run('stale', logs, { merge: true, threshold: ['staleness(max) < 300ms'] });
  expect(output).toMatch(
    /^3 .*clocks of all logs.*by up to 390 ms.*line 1: read by process a of history-2/s,
  );
  expect(await run('stale', logs)).toMatch(/^64 .*GONG-E291.*pass --merge/s);
});

test('a read of a set counts once, however many elements it lacks', async () => {
  const log = jsonl(
    call('a', 'add', 'x', 0),
    call('a', 'add', 'y', 100),
    call('a', 'add', 'z', 200),
    call('b', 'read', ['y'], 500),
    call('b', 'read', ['z', 'y', 'x'], 600),
  );
  const output = await run('stale', log, { threshold: ['staleness(max) < 1s'] });
  expect(output).toMatch(/^0 .*1 of 2 reads was stale, 50.0 %: by up to 490 ms and 2 versions/s);
  expect(output).toMatch(/monotonic writes: VIOLATED by 1 of 2.*returned \["y"\], without "x"/s);
  expect(
    await run('stale', log, { model: 'eventual-set', threshold: ['versions(max) < 2'] }),
  ).toMatch(/^3 /);
});

test('reads of a set that contradict each other are not called linearizable', async () => {
  const log = (second: readonly string[]) =>
    jsonl(
      call('a', 'add', 'x', 0),
      call('b', 'add', 'y', 0),
      call('c', 'read', ['x'], 0),
      call('d', 'read', second, 0),
    );
  expect(await run('stale', log(['x', 'y']))).toContain('consistent with linearizability');
  expect(await run('stale', log(['y']))).toMatch(/none of 2 reads was stale(?!.*linearizab)/s);
});

test('an element that nobody added is corrupt, unless the set began with it', async () => {
  const log = jsonl(
    call('a', 'read', ['x'], 0),
    call('a', 'read', [], 100),
    call('b', 'add', 'y', 900),
  );
  const threshold = ['staleness(max) < 1s'];
  expect(await run('stale', log, { threshold })).toMatch(
    /^3 .*CORRUPT.*"x", which was never written/s,
  );
  expect(await run('stale', log, { initial: '["x"]' })).toMatch(/1 of 2 reads was stale.* 100 ms/);
  expect(await run('stale', log, { initial: 'unknown' })).toMatch(
    /1 of 2 reads was stale.* 90.0 ms/,
  );
});
