import { expect, test } from 'vitest';
import { sampleComparison } from './testing/sample-comparison.ts';
import { STRING_NEEDING_ESCAPES } from '../../report/testing/sample-run.ts';
import { formatRunsCsv } from './runs-csv.ts';

const result = sampleComparison({ times: 0.8, pairs: 20, names: ['old', STRING_NEEDING_ESCAPES] });

test('the runs CSV escapes a variant name that a spreadsheet would treat as a formula', () => {
  const metrics = [result.report.primary.metric];
  const [header, first, second] = formatRunsCsv(result.names, metrics, result.runs).split('\n');
  expect(header).toBe(
    'variant,pair,seed,started_at,exit,violated,directory,p50_ns,started,succeeded,failed,unanswered',
  );
  expect(first).toBe('old,1,7,,0,false,,10000000,,,,');
  expect(second).toMatch(/^"'=k/);
});
