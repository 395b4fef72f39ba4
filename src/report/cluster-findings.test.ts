import { expect, test } from 'vitest';
import type { ClusterFinding } from '../results/cluster-log.ts';
import { githubAnnotations } from './annotations.ts';
import { junitXml } from './junit.ts';
import { readRunRecord } from './record.ts';
import { summaryMarkdown } from './summary.ts';
import { createSampleRunDirectory } from './testing/sample-run.ts';
import { describeRunProblems } from './text/result.ts';

test.each([
  ['violation', 'PROTOCOL VIOLATION', true],
  ['stall', 'NO PROGRESS', true],
  ['warning', 'LINEARIZABLE', false],
] as const)('every report shows a %s, under the headline %s', async (severity, headline, fails) => {
  using sample = await createSampleRunDirectory({});
  const sentence = 'n1 and n2 led term 3';
  const finding: ClusterFinding = {
    check: 'two-leaders',
    severity,
    atNs: 1,
    sentence,
    statuses: [],
  };
  const record = { ...(await readRunRecord(sample.paths.root)), findings: [finding] };
  const [summary, junit] = [summaryMarkdown(record), junitXml(record)];
  for (const text of [
    summary,
    junit,
    describeRunProblems(record),
    githubAnnotations(record).join(),
  ])
    expect(text).toContain(sentence);
  expect(summary).toContain(`# Gong: ${headline} (`);
  expect(junit.includes('type="two-leaders"')).toBe(fails);
});
