import { setTimeout as sleep } from 'node:timers/promises';
import { defineNemesis } from 'gong';

/** Holds one frontend's requests to a storage node for longer than a lock lives. */
export const nemesis: ReturnType<typeof defineNemesis> = defineNemesis({
  async inject({ nodes, random, cluster }) {
    const pick = (name: string) => random.pick(nodes.filter(({ role }) => role === name));
    await cluster.cut(pick('frontend'), pick('storage'));
    await sleep(1800);
  },
});
