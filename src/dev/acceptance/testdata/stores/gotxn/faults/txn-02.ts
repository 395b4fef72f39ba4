import { defineNemesis } from 'gong';

/** Delays only the steps of a move, so that the frontends still reach every node quickly. */
export const nemesis: ReturnType<typeof defineNemesis> = defineNemesis({
  async inject({ nodes, cluster }) {
    for (const from of nodes.filter(({ role }) => role === 'coordinator'))
      for (const to of nodes.filter(({ role }) => role === 'storage'))
        await cluster.delay(from, to, 200);
  },
});
