import type { HuntResult } from '../../../experiments/hunt/result.ts';
import { createTempDirectory, formatProcessResult, gong } from '../gong.ts';
import { requireExit } from '../inconclusive.ts';
import { buildGoEngine, GO_ENGINE_TARGET } from '../own-stores.ts';
import { must, type Scenario } from '../scenario.ts';

/** Each bug with the faults of the short form, and what its finding must say. */
const BUGS = [
  ['cancel-deletes', 'disconnect', /a client had abandoned write\(\d+\) on k\d+ \(line \d+\)/],
  ['partial-body', 'disconnect', /a client had abandoned write\(\d+\) on k\d+ \(line \d+\)/],
  [
    'checkpoint-order',
    'crash-point',
    /killed (after `truncate log`|before `rename snap|.* `sync log`)/,
  ],
  ['late-sync', 'power', /lost power/],
] as const;

/** The long form runs default hunts. */
export const singleEngine: Scenario = {
  name: 'single-engine',
  promise:
    'a hunt of one node finds a bug in a checkpoint at 16 MB, a rare missing sync and mishandled ' +
    'disconnects, passes the correct store, and says if it saw no checkpoint',
  needs: ['go', 'seccomp'],
  measures: 'rates',
  async run({ id, isShort, log, requireSuccesses }) {
    await using directory = await createTempDirectory();
    const options = { id, cwd: directory.path, env: await buildGoEngine(directory.path, id) };
    const hunt = async (seed: number, exits: readonly number[], ...flags: readonly string[]) => {
      const args = ['--target', GO_ENGINE_TARGET, '--seed', String(seed), '--no-shrink', '--json'];
      const ended = await gong(['hunt', ...args, ...flags], options);
      requireExit(ended.code, exits, formatProcessResult(ended));
      return JSON.parse(ended.stdout) as HuntResult;
    };
    // The short form has time for the first and the third bug.
    for (const [bug, faults, pattern] of BUGS.filter((_, i) => !isShort || i % 2 === 0)) {
      const scope = isShort ? ['--nemesis', faults, '--jobs', '2'] : [];
      await requireSuccesses([2, 3], async (seed) => {
        const flags = ['--set', `bug=${bug}`, '--budget', '2m', ...scope];
        const [finding] = (await hunt(seed, [1, 0], ...flags)).findings;
        if (finding === undefined) return false;
        const text = [finding.diagnosis?.summary, ...(finding.place ?? [])].join('\n');
        must(pattern.test(text), `${bug}: the finding does not match ${pattern.source}:\n${text}`);
        log(`${bug}: found after ${Math.round(finding.foundNs / 1e9)} s`);
        return true;
      });
    }
    const endless = ['--set', 'logBytes=1000000000000', '--set', 'workload.fillMiB=8'];
    const short = ['--nemesis', 'crash-point', '--budget', '8s', '--jobs', '1'];
    const grown = await hunt(1, [0], ...endless, ...short);
    must(grown.storage?.hasOnlyGrown === true, 'the hunt does not say that the files only grew');
    if (isShort) return;
    const { storage, faults } = await hunt(1, [0], '--budget', '2m');
    must(storage?.hasOnlyGrown === false, 'the hunt saw no checkpoint');
    log(`the correct store passed ${JSON.stringify(faults)}`);
  },
};
