import type { CommandClient } from '../../contracts/target.ts';
import { makeRemainingTimeGetter } from './connection.ts';
import { RedirectFollower, type RedirectTargets } from './redirects.ts';
import { isErrorReply } from './reply.ts';

/** The first key of these commands follows the script and the number of keys. */
const SCRIPT_COMMAND_PATTERN = /^(?:eval(?:sha)?|fcall)(?:_ro)?$/i;

/** Creates a client for the user's commands. In a Redis Cluster, a redirect corrects a wrong guess of the key. */
export function connectForCommands(url: string, routing: RedirectTargets): CommandClient {
  const servers = new RedirectFollower(url, routing);
  return {
    async send(command, deadlineNs) {
      const leftNs = makeRemainingTimeGetter(deadlineNs);
      const key = command[SCRIPT_COMMAND_PATTERN.test(command[0] ?? '') ? 3 : 1];
      const route = servers.chooseRoute(key ?? '', false);
      let routed = { result: await route.connection.sendAndReadReply(command, deadlineNs), route };
      if (servers.needsAnotherServer(routed))
        routed = await servers.follow(command, routed, leftNs);
      const { result } = routed;
      if (result.type !== 'reply') return { type: 'fail', error: result.error };
      const { reply } = result;
      // The arguments would make each error of an unknown command a kind of its own.
      if (isErrorReply(reply))
        return { type: 'fail', error: reply.refusal.replace(/, with args .*/s, '') };
      const isEmpty = Array.isArray(reply) ? reply.every((one) => one === null) : reply === null;
      return { type: 'ok', value: isEmpty ? null : true };
    },
    [Symbol.asyncDispose]: () => servers[Symbol.asyncDispose](),
  };
}
