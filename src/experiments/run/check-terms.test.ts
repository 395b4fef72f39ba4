import path from 'node:path';
import { expect, test } from 'vitest';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { listWorkloadFiles } from './check-terms.ts';

test('the files of a workload include its modules and JSON files, but not its log', () => {
  using project = new ScratchProject();
  for (const name of ['a.ts', 'b.cjs', 'c.json', 'debug.log']) project.write(name, '');
  const file = project.write(
    'w.ts',
    `import './a.js';
    createRequire(import.meta.url)('./b.cjs');
    readFileSync(new URL("./c.json", import.meta.url));
    appendFileSync('./debug.log', 'loaded');`,
  );
  expect(listWorkloadFiles(file).map((one) => path.basename(one))).toEqual([
    'w.ts',
    'a.ts',
    'b.cjs',
    'c.json',
  ]);
});
