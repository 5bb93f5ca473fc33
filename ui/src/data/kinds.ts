// What differs between the kinds of apps: global ones, those that complete, those with a memory limit of their own.
import { mebibytes, partOf } from '../words';
import { App } from './shapes';

export const isCompleted = (app: App): boolean => !!app.completed && app.completed >= app.instances;

// How many instances should be running now.
export const expectedOf = (app: App): number => Math.max(0, app.instances - (app.completed ?? 0));

// Of one instance, in MiB; Infinity if it has none.
export const memoryLimitOf = (app: App): number =>
  app.mem_limit === 'unlimited' ? Infinity : (app.mem_limit ?? app.mem);

export const limitSaid = (limit: number): string => (limit === Infinity ? 'no limit' : `limit ${mebibytes(limit)}`);

export const memorySaid = (used: number, limit: number): string =>
  limit === Infinity ? mebibytes(used) : partOf(used, limit);
