// Which tasks a drain moves off an agent, by the rules of the app scheduler's /synod/v1/leave.
import { App, Task } from './shapes';
import { appOf } from './store';

export interface Drained {
  moving: Task[];
  // A sentence for each task that cannot move.
  staying: string[];
}

function whyItStays(task: Task, app: App | undefined): string {
  if (task.framework !== 'synod-services') {
    return `belongs to ${task.framework}`;
  }
  if (!app) {
    return 'is not an instance of an app';
  }
  return app.ensemble ? '' : app.global ? 'is global' : app.keeps_volumes ? 'has its volumes here' : '';
}

export function drainedOf(tasks: Task[], appNamed: (name: string) => App | undefined): Drained {
  const reasons = tasks.map((task) => ({ task, why: whyItStays(task, appNamed(appOf(task.name))) }));
  return {
    moving: reasons.filter(({ why }) => !why).map(({ task }) => task),
    staying: reasons.filter(({ why }) => why).map(({ task, why }) => `${task.name} ${why}, so it is stopped last.`),
  };
}
