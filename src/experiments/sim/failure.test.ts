import { readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { recordEvents } from '../../dev/testing/events.ts';
import { createDiscardingStream } from '../../dev/testing/fake-terminal.ts';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { runSimCommand } from './simulate.ts';

test('gong sim prints a violation before it saves and shrinks the schedule', async () => {
  using project = new ScratchProject();
  const savedAtViolation: string[][] = [];
  // The abort skips the shrinking.
  const control = recordEvents((event) => {
    if (event.type !== 'text') return false;
    const text = typeof event.text === 'string' ? event.text : event.text(createDiscardingStream());
    if (text.startsWith('BROKEN')) savedAtViolation.push(readdirSync(project.root));
    return savedAtViolation.length > 0;
  });
  const flags = { seed: '1', defect: 'stale-leader-read', traceLevel: 'story', shrink: true };
  const { exit } = await runSimCommand({ ...flags, resultsDir: project.root }, control);
  expect([exit, savedAtViolation, readdirSync(project.root)]).toEqual([1, [[]], ['sim']]);
});
