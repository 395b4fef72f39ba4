import { assertNever } from '../../../lib/assert.ts';
import { createScriptSessions, type ScriptLoad } from '../pgbench/sessions.ts';
import { type CommandLoad, createCommandSessions } from './own-commands.ts';
import { createHttpSessions, type HttpLoad } from './own-http.ts';
import type { OpenOwnSession, OwnLoadContext } from './own-load.ts';

/** The kinds of own load. */
export type OwnLoad = HttpLoad | CommandLoad | ScriptLoad;

/** Called once in each worker, so that all measurements continue one random stream. */
export function createOwnSessions(load: OwnLoad, context: OwnLoadContext): OpenOwnSession {
  switch (load.type) {
    case 'http':
      return createHttpSessions(load, context);
    case 'redis':
      return createCommandSessions(load, context);
    case 'script':
      return createScriptSessions(load, context);
    default:
      return assertNever(load);
  }
}
