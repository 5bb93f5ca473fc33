// What a drain would do to apps, by the app scheduler's dry run.
import { act } from './ask';

interface DrainPlan {
  moves?: { app: string; where: { text: string } }[];
  guarded?: { app: string; why: string; blocked: boolean }[];
  staying: { app: string; why: string }[];
}

export async function drainPreview(agentId: string): Promise<string> {
  const answer = await act('POST', '/synod/v1/leave', { data_on: agentId, forecast: true });
  const { moves = [], guarded = [], staying } = JSON.parse(answer) as DrainPlan;
  return [
    ...guarded
      .filter(({ app, blocked }) => blocked && staying.some((one) => one.app === app))
      .map(({ why }) => `The drain waits, because ${why}.`),
    ...staying.map(({ app, why }) => `${app} ${why}, so it is stopped last.`),
    ...moves.map(({ app, where }) => `${app} must move: ${where.text}.`),
  ].join(' ');
}
