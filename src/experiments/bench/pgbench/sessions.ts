/** Performs the pgbench scripts of `--workload` in the SQL sessions of a target. */
import { setImmediate, setTimeout } from 'node:timers/promises';
import type { SqlSession, StatementSender } from '../../../contracts/sql-session.ts';
import { defined } from '../../../lib/assert.ts';
import { MILLISECOND } from '../../../lib/duration.ts';
import { makeRandom, type SeededRandomGenerator } from '../../../lib/prng.ts';
import {
  type OpenOwnSession,
  type OwnEntry,
  type OwnLoadContext,
  type OwnLoadOf,
  type OwnSession,
  SUCCESS,
} from '../load/own-load.ts';
import { compileScripts, type ScriptFile, type ScriptSettings } from './compile.ts';
import { drawBits } from './distributions.ts';
import { runScript, type ScriptClient } from './interpreter.ts';
import { type Variable, wrapInteger } from './values.ts';

export interface ScriptLoad extends OwnLoadOf<'script', OwnEntry & ScriptFile>, ScriptSettings {
  /** The same in every worker, so that `hash` and `permute` agree between all clients. */
  readonly seed: string;
}

const PGBENCH_TABLE_PATTERN = /\bpgbench_(?:accounts|branches|tellers|history)\b/i;
/** `pgbench -i` creates one branch for each unit of the scale. */
const SCALE_QUERY = {
  text: 'SELECT COUNT(*) FROM pgbench_branches',
  mode: 'simple',
  wantsResults: true,
} as const;
/** Node.js shortens a longer timer to a millisecond. */
const TIMER_MS_MAX = 2 ** 31 - 1;

export function createScriptSessions(
  load: ScriptLoad,
  { system, seed }: OwnLoadContext,
): OpenOwnSession {
  const sql = defined(system.target.sql, 'the target has no SQL sessions');
  const startClient = prepareScriptClients(load, makeRandom(seed).fork('scripts'));
  return (url, client) => startClient(sql.openSession(url, system.explicitSettings), client);
}

/**
 * Returns a function that starts one client of the scripts in an SQL session.
 *
 * pgbench reads `:scale` from its tables only for its built-in scripts. Gong has those only as files,
 * so it reads the scale whenever a script names one of these tables.
 */
export function prepareScriptClients(
  load: ScriptLoad,
  random: SeededRandomGenerator,
): (session: SqlSession, clientId: number) => OwnSession {
  const { scripts, slots } = compileScripts(load.entries, load);
  const seeds = makeRandom(load.seed).fork('pgbench');
  const presets = new Map<string, Variable>([
    ['random_seed', seeds.integer(0, 2 ** 32 - 1)],
    // Scripts add to this seed, which must not overflow.
    ['default_seed', wrapInteger(drawBits(seeds, 2) >> 2n)],
    ...load.variables,
  ]);
  if (!presets.has('scale') && !load.entries.some(({ text }) => PGBENCH_TABLE_PATTERN.test(text)))
    presets.set('scale', 1);
  const scaleSlot = slots.get('scale');
  return (session, clientId) => {
    const variables = Array.from(
      slots.keys(),
      (name) => presets.get(name) ?? (name === 'client_id' ? clientId : undefined),
    );
    let sleeping: AbortController | undefined;
    const client: ScriptClient = {
      variables,
      slots,
      random,
      queryMode: load.queryMode,
      sleep(ns) {
        if (!(ns > 0)) return setImmediate();
        sleeping ??= new AbortController();
        const { signal } = sleeping;
        return setTimeout(Math.min(ns / MILLISECOND, TIMER_MS_MAX), undefined, { signal });
      },
    };
    const readScale = async (sender: StatementSender, slot: number): Promise<void> => {
      const [result] = await sender.send(SCALE_QUERY);
      variables[slot] = Number(result?.rows[0]?.[0]);
      presets.set('scale', variables[slot]);
    };
    const passes = scripts.map(
      (steps) => (sender: StatementSender) =>
        scaleSlot === undefined || variables[scaleSlot] !== undefined
          ? runScript(steps, client, sender)
          : readScale(sender, scaleSlot).then(() => runScript(steps, client, sender)),
    );
    const endSleep = (): void => {
      sleeping?.abort();
      sleeping = undefined;
    };
    return {
      async perform(entry, deadlineNs) {
        const failure = await session.run(deadlineNs, defined(passes[entry], 'no such script'));
        if (failure === undefined) return SUCCESS;
        // A pass that has timed out must not wake up and change the variables of a later one.
        endSleep();
        // Nothing checks these outcomes, and after `fail` the client keeps its variables.
        return { type: 'fail', error: failure.error };
      },
      async [Symbol.asyncDispose]() {
        endSleep();
        await session[Symbol.asyncDispose]();
      },
    };
  };
}
