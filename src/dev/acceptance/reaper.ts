// Cleans up after the Vitest worker that started it: reaper.ts TEMP_PREFIX TAG…
// An interrupted Vitest kills its workers without running their hooks, and nodes are built to
// outlive their parent.
import { globSync, rmSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { stopTaggedProcesses } from './processes.ts';
import { must } from './scenario.ts';

const [tempPrefix = '', ...ids] = process.argv.slice(2);
must(tempPrefix !== '', 'the reaper needs the prefix of the temporary directories');
// The input ends when the worker closes it or dies.
await text(process.stdin);
await Promise.all(ids.map(stopTaggedProcesses));
for (const directory of globSync(`${tempPrefix}*`))
  rmSync(directory, { recursive: true, force: true });
