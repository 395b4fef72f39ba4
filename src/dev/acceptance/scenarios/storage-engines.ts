import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { RunJson } from '../../../report/json.ts';
import { createTempDirectory, formatProcessResult, gong, requireJsonResult } from '../gong.ts';
import { requireExit } from '../inconclusive.ts';
import { awaitParts } from '../concurrency.ts';
import { STORES_DIR } from '../own-stores.ts';
import { must, type Scenario, type ScenarioContext, selectTargets } from '../scenario.ts';

const ENGINES = ['sqlite-rollback', 'sqlite-wal', 'lmdb', 'lmdb-writemap', 'rocksdb'];
const NODES = ['n1'];

/**
 * Runs `engine_store.py`. Each fault waits for an acknowledged write, so a slow start changes nothing.
 *
 * @param faults - such as `power:one`. The suffix `!` makes a power failure discard all unsynced data
 */
async function runEngineStore(
  { id }: ScenarioContext,
  settings: Readonly<Record<string, string>>,
  faults: readonly string[],
): Promise<RunJson & { readonly text: string }> {
  await using directory = await createTempDirectory();
  const schedule = faults.map((name, i) => {
    const [kind, shape] = name.replace('!', '').split(':');
    return {
      kind,
      shape,
      at: `${700 + 500 * i}ms`,
      // The operations that a crash interrupts pause their clients, which must then send another.
      duration: '500ms',
      ...(name.endsWith('!') && { nodes: NODES, value: { nodes: NODES } }),
      lane: 0,
      on: 'write',
      wait: '60s',
      after: `${100 + ((37 * i) % 200)}ms`,
    };
  });
  const file = path.join(directory.path, 'faults.json');
  await writeFile(file, JSON.stringify({ schema: 1, faults: schedule }));
  const ended = await gong(
    [
      'run',
      '--target',
      path.join(STORES_DIR, 'engine-store.ts'),
      '--schedule',
      file,
      ...Object.entries(settings).flatMap(([name, value]) => ['--set', `${name}=${value}`]),
      ...`--duration ${5 + faults.length / 2}s --rate 100/s --key-ops 20 --stop-on-violation --no-html --json`.split(
        ' ',
      ),
    ],
    { id, cwd: directory.path },
  );
  const text = `${JSON.stringify(settings)} under ${faults[0]}: ${formatProcessResult(ended)}`;
  requireJsonResult(ended);
  return { ...(JSON.parse(ended.stdout) as RunJson), text };
}

export const storageEngines: Scenario = {
  name: 'storage-engines',
  promise:
    'SQLite with either journal, LMDB and RocksDB pass power failures and crash points with ' +
    'their durable settings, and none of them passes power failures without syncs',
  needs: ['seccomp', 'engines'],
  async run(context) {
    const { isShort, log } = context;
    const kinds = ['power:one', 'crash-point:one', 'power:site', 'crash-point:recovery'];
    const faults = isShort ? kinds.slice(0, 2) : Array.from({ length: 10 }, () => kinds).flat();
    for (const engine of selectTargets(ENGINES)) {
      const checkDurable = async (): Promise<void> => {
        const {
          exit,
          faults: all,
          verdict,
          text,
        } = await runEngineStore(context, { engine }, faults);
        const injected = all.filter(({ outcome }) => outcome === 'injected');
        requireExit(exit, 0, text);
        must(new Set(injected.map(({ kind }) => kind)).size === 2, text);
        log(`${engine}: ${verdict?.completed} operations under ${injected.length} faults`);
      };
      const checkVolatile = async (): Promise<void> => {
        for (let i = 0; i < (isShort ? 1 : 5); i++) {
          const { exit, text } = await runEngineStore(context, { engine, sync: 'off' }, [
            'power:one!',
            'power:one!',
          ]);
          // An engine that refuses its damaged files crashes.
          requireExit(exit, [1, 6], text);
          log(`${engine} without syncs: exit ${exit}`);
        }
      };
      await awaitParts([checkDurable(), checkVolatile()]);
    }
  },
};

const NO_DATA = /no victim read a file that it had changed under load \(never read: wal.dat\)/;

export const storageEvidence: Scenario = {
  name: 'storage-evidence',
  promise:
    'power, crash-point and disk faults that miss the data of a store prove nothing, and the ' +
    'names of its files do not matter',
  needs: ['seccomp', 'engines'],
  async run(context) {
    const check = async (
      settings: Readonly<Record<string, string>>,
      faults: readonly string[],
      expected: Readonly<Record<string, RegExp>>,
    ): Promise<void> => {
      const { exit, gateFailures, text } = await runEngineStore(context, settings, faults);
      const gates = Object.entries(expected);
      const hasAll = gates.every(([name, pattern]) =>
        gateFailures.some(({ gate, sentence }) => gate === name && pattern.test(sentence)),
      );
      requireExit(exit, gates.length === 0 ? 0 : 5, text);
      must(hasAll, text);
      context.log(`${JSON.stringify(settings)} under ${faults.join(', ')}: exit ${exit}`);
    };
    await awaitParts([
      check({ place: 'outside' }, ['power:one', 'crash-point:one', 'disk:read-only-all'], {
        'data-power': NO_DATA,
        'data-crash-point': NO_DATA,
        'data-disk': NO_DATA,
      }),
      check({ sync: 'off' }, ['disk:slow-all'], { 'data-disk': /failed or delayed no file/ }),
    ]);
    // No fault restarts this node, so only the restart after the run shows that it reads its log.
    await check({}, ['disk:slow-all'], {});
  },
};
