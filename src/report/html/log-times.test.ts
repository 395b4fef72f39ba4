import { expect, test } from 'vitest';
import { LogLineClock } from './log-times.ts';

const STARTED_AT = '2026-03-01T23:59:50.000Z';

test.each([
  '2026-03-01T23:59:55.250Z n1 became leader',
  '{"level":"info","ts":"2026-03-02T05:29:55.250+0530","msg":"elected"}',
  '16895:S 01 Mar 2026 15:59:55.250 * MASTER <-> REPLICA sync started',
  '[16575] 2026/03/02 00:59:55.250000 [INF] 127.0.0.1:4222 connected',
  '2026-03-02  8:59:55,250 INFO QuorumPeer',
])('a timestamp in any format and time zone is placed on the clock of the run: %s', (line) => {
  expect(new LogLineClock(STARTED_AT, 60e9, undefined).timeOf(line, 0)).toEqual({ timeNs: 5.25e9 });
});

test('the times of a log continue across midnight and across days', () => {
  const clock = new LogLineClock(STARTED_AT, 40 * 3600e9, undefined);
  const times = ['23:59:59', '00:00:10', '20:00:00', '01:00:00'].map(
    (time) => clock.timeOf(time, 0)?.timeNs,
  );
  expect(times).toEqual([9e9, 20e9, 72_010e9, 90_010e9]);
});

test('a line without a plausible timestamp gets the time at which the log had grown', () => {
  const clock = new LogLineClock(STARTED_AT, 60e9, { bytes: [10, 50], timesNs: [1e9, 7e9] });
  expect(clock.timeOf('started', 0)).toEqual({ timeNs: 1e9, isEstimated: true });
  expect(clock.timeOf('00:07:33 from a skewed clock', 10)).toEqual({
    timeNs: 7e9,
    isEstimated: true,
  });
  expect(new LogLineClock(STARTED_AT, 60e9, undefined).timeOf('started', 0)).toBeUndefined();
});
