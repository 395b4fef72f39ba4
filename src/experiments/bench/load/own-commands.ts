/** Performs the Redis commands of `--request`. */
import { defined } from '../../../lib/assert.ts';
import type { OpenOwnSession, OwnEntry, OwnLoadContext, OwnLoadOf } from './own-load.ts';
import { PlaceholderSource, type Template } from './placeholders.ts';

export interface CommandEntry extends OwnEntry {
  readonly words: readonly Template[];
}

export type CommandLoad = OwnLoadOf<'redis', CommandEntry>;

export function createCommandSessions(
  { entries }: CommandLoad,
  context: OwnLoadContext,
): OpenOwnSession {
  const source = new PlaceholderSource(context);
  return (url) => {
    const client = defined(context.system.target.connectForCommands?.(url), 'no Redis client');
    return {
      perform(entry, deadlineNs) {
        const [{ words }, key] = [defined(entries[entry], 'no such entry'), source.drawKey()];
        return client.send(
          words.map((word) => source.fill(word, key)),
          deadlineNs,
        );
      },
      [Symbol.asyncDispose]: () => client[Symbol.asyncDispose](),
    };
  };
}
