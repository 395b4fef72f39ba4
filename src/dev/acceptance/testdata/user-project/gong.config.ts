import { defineConfig } from 'gong/config';

export const config = defineConfig({
  suites: {
    nightly: {
      targets: [
        { target: 'raft', settings: [{}, { 'raft.fsync': 'interval' }] },
        { target: 'etcd', name: 'one etcd', options: { nodes: 1 } },
      ],
      workloads: ['register', 'set'],
      nemeses: ['none', 'kill', 'partition,pause'],
      hunt: true,
      options: { duration: '20s', expect: 'known.json' },
      budget: '2h',
    },
  },
});
