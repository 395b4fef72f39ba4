import { defineNemesis } from 'gong';

export const nemesis = defineNemesis({
  effects: ['moves-leader'],
  // A follower misses some bookings, and then the leader resigns.
  async inject({ nodes, leader, random, cluster }) {
    await cluster.isolate(random.pick(nodes.filter((node) => node !== leader)));
    await new Promise((resolve) => setTimeout(resolve, 300));
    await fetch(`${leader?.url}/step-down`, { method: 'POST' });
    return leader;
  },
  evidence: ({ leader }, oldLeader) => leader !== oldLeader,
});
