/** The most trials that a user can run at once. */
export const JOBS_MAX = 64;
