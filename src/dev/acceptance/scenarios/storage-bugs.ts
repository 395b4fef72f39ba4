import { cp, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { HuntResult } from '../../../experiments/hunt/result.ts';
import { createTempDirectory, formatProcessResult, gong, runShellScript } from '../gong.ts';
import { requireExit } from '../inconclusive.ts';
import { EXAMPLES_DIR } from '../message-programs.ts';
import { STORES_DIR } from '../own-stores.ts';
import type { Scenario, ScenarioContext } from '../scenario.ts';

/** The example for SQLite, with another engine behind the same HTTP interface. */
const TURSO_TARGET = `
import { target as sqlite } from './target.ts';
const { sharesDataDir, resolveSettings, ...members } = sqlite;
export const target = { ...members, name: 'turso', functions: ['read', 'write'] };`;

/** Requires a finding that matches the pattern in two of three hunts of five minutes. */
function requireFinding(
  { id, log, requireSuccesses }: ScenarioContext,
  cwd: string,
  flags: readonly string[],
  pattern: RegExp,
): Promise<void> {
  return requireSuccesses([2, 3], async (seed) => {
    const args = ['hunt', ...flags, ...`--budget 5m --seed ${seed} --no-shrink --json`.split(' ')];
    const ended = await gong(args, { id, cwd });
    requireExit(ended.code, [0, 1, 6], formatProcessResult(ended));
    const lines = (JSON.parse(ended.stdout) as HuntResult).findings.map(
      ({ foundNs, sentence, diagnosis }) =>
        `seed ${seed}, ${Math.round(foundNs / 1e9)} s: ${sentence}; ${diagnosis?.summary ?? ''}`,
    );
    lines.forEach((line) => log(line));
    return lines.some((line) => pattern.test(line));
  });
}

export const minioDisconnects: Scenario = {
  name: 'minio-disconnects',
  promise:
    'a hunt of four MinIO nodes reports the object that an abandoned overwrite destroys as a finding of its own',
  nightlyOnly: 'each hunt takes five minutes, and the scenario single-engine tests disconnects',
  needs: ['s3', 'netns'],
  measures: 'rates',
  async run(context) {
    await using project = await createTempDirectory();
    const flags = '--nodes 4 --cluster netns --keep-going'.split(' ');
    await requireFinding(
      context,
      project.path,
      ['--target', path.join(EXAMPLES_DIR, 'minio.ts'), ...flags],
      /found no value.*a client had abandoned/,
    );
  },
};

export const tursoCheckpoint: Scenario = {
  name: 'turso-checkpoint',
  promise:
    'a default hunt reaches the checkpoint of Turso 0.8.4 in MVCC mode, and leaves a database that cannot be opened',
  nightlyOnly: 'it downloads Turso, and the scenario single-engine tests a checkpoint',
  needs: ['seccomp'],
  measures: 'rates',
  async run(context) {
    await using project = await createTempDirectory();
    const cwd = project.path;
    await cp(path.join(EXAMPLES_DIR, 'sqlite/target.ts'), path.join(cwd, 'target.ts'));
    await cp(path.join(STORES_DIR, 'turso-server.mjs'), path.join(cwd, 'server.mjs'));
    await writeFile(path.join(cwd, 'turso.ts'), TURSO_TARGET);
    const install = 'npm install --prefix . --ignore-scripts @tursodatabase/database@0.8.4';
    await runShellScript(install, cwd, context.id);
    await requireFinding(context, cwd, ['--target', './turso.ts'], /failed to open database/);
  },
};
