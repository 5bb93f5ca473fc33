// What a button says to somebody who may not press it: why not, and who may.
import { ask } from '../data/ask';
import { areOn, lacks, namesSaid, rightAt, whoMayPath } from '../data/rights';
import { stop } from '../words';
import { desk, Done, mayNot, needs, Right, store, whyNot } from './page';

// Browsers hand the clipboard to pages by https and on this machine alone: elsewhere the line is only shown.
async function copied(line: string): Promise<Done> {
  try {
    await navigator.clipboard.writeText(line);
    return { text: `Copied: ${line}` };
  } catch {
    return { text: `Send them this line: ${line}` };
  }
}

async function whoMay(right: Right, place: string): Promise<string> {
  // A new app has no place yet.
  if (!areOn(store.me) || !place) {
    return '';
  }
  const told = await ask<{ who: string[] }>(whoMayPath(needs[right], place)).catch(() => null);
  const names = namesSaid(told?.who ?? []);
  return names && `${names} can, with permission to ${needs[right]} ${place}. `;
}

export async function refuse(label: string, right: Right, at = ''): Promise<void> {
  const why = mayNot(right, at);
  // Who may change znodes may do everything: the master says no to that for lack of rights alone.
  const hasRight = at && rightAt(store.me, at) ? !lacks(store.me, needs[right], at) : store.me?.may.change_znodes;
  // Nobody can at the moment: there is nobody to ask.
  if (hasRight || why !== whyNot(right, at)) {
    desk.say({ text: `${label}: ${whyNot(right, at)}`, bad: true });
    return;
  }
  const line = `Please press “${label}” for me${at && `, at ${at}`}: ${location.href}`;
  desk.ask({
    title: `Permission denied for “${label}”`,
    text: `${await whoMay(right, needs[right] === 'own' ? '/' : at)}${stop(why)}`,
    go: 'Copy a request for them',
    run: () => copied(line),
  });
}
