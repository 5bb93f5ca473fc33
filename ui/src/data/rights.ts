// What the viewer may do where. The master has judged each place that has a grant: here its answers are looked up.
import { Me } from './shapes';

// Each includes those before it (docs/access-control.md).
export const rights = ['see', 'read', 'change', 'enter', 'own'] as const;
export type Granted = (typeof rights)[number];

export const placeOfApp = (name: string) => `/${name}`;
export const placeOfJob = (id: string) => `/${id.replace(/\./g, '/')}`;

export const isWithin = (place: string, folder: string) => folder === '/' || `${place}/`.startsWith(`${folder}/`);

export const areOn = (me: Me | null) => me?.who?.rights === 'on';

// null where the master has said nothing: it still refuses by itself what is not allowed.
export function rightAt(me: Me | null, place: string): Granted | null {
  const above = (areOn(me) ? (me?.who?.places ?? []) : []).filter((one) => isWithin(place, one.place));
  return above.sort((a, b) => b.place.length - a.place.length)[0]?.right ?? null;
}

// "gil may see /shop/web, not change it", as the servers say it; '' if nothing is known against it.
export function lacks(me: Me | null, right: Granted, place: string): string {
  const has = rightAt(me, place);
  return has && rights.indexOf(has) < rights.indexOf(right)
    ? `${me?.who?.name || 'anyone'} may ${has} ${place}, not ${right} it`
    : '';
}

export const whoMayPath = (right: Granted, place: string) =>
  `/synod/v1/rights/who?right=${right}&place=${encodeURIComponent(place)}`;

// "@shop, ci and olga"
export const namesSaid = (names: string[]) =>
  names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names[names.length - 1]}`;

// Of who may each right, in their order: everybody once, at the greatest, and that first.
export function byGreatest(who: string[][]): [Granted, string[]][] {
  const only = (at: number) => who[at].filter((name) => !who[at + 1]?.includes(name));
  return rights
    .map((right, at): [Granted, string[]] => [right, only(at)])
    .filter(([, names]) => names.length > 0)
    .reverse();
}
