// Measures which bugs Gong detects. The same command resumes an interrupted benchmark of bugs.
// `rates [NAME…]` enforces the success rates of the scenarios instead.
if (process.argv[2] === 'rates') {
  process.argv[2] = '--rates';
  await import('../../acceptance/main.ts');
} else if (process.argv[2] === 'published') await import('./published/main.ts');
else if (process.argv[2] === 'coverage') await import('./coverage.ts');
else await import('./planted.ts');
