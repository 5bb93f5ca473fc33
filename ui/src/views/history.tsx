// What happened, and what followed from it.
import { Fragment, h } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { ask, inWords } from '../data/ask';
import { Happening } from '../data/shapes';
import { Store } from '../data/store';
import { So, withLinks } from '../parts/marks';
import { useAsked } from '../parts/page';
import { plain, Table } from '../parts/table';
import { to } from '../route';
import { fully, moment } from '../words';

interface Page {
  events: Happening[];
  next: number;
}

const halves: [string, string][] = [
  ['', 'All'],
  ['coordination', 'Coordination'],
  ['resources', 'Resources'],
  ['apps', 'Apps'],
];

export function History({ store, text, half }: { store: Store; text: string; half: string }) {
  const now = store.now();
  const query = new URLSearchParams({ limit: '100', ...(text && { text }), ...(half && { half }) }).toString();
  const newest = Math.max(0, ...store.events().map((event) => event.number));
  const first = useAsked<Page>(`/synod/v1/history?${query}`, newest);
  const [older, setOlder] = useState<{ query: string; events: Happening[]; next: number; trouble: string }>({
    query,
    events: [],
    next: -1,
    trouble: '',
  });
  useEffect(() => setOlder({ query, events: [], next: -1, trouble: '' }), [query]);
  const mine = older.query === query ? older : { events: [], next: -1, trouble: '' };
  const next = mine.next < 0 ? (first.value?.next ?? 0) : mine.next;
  const more = () => {
    ask<Page>(`/synod/v1/history?${query}&before=${next}`).then(
      (page) => setOlder((old) => ({ query, events: [...old.events, ...page.events], next: page.next, trouble: '' })),
      (error) => setOlder((old) => ({ ...old, trouble: inWords(error) })),
    );
  };
  const known = first.value?.events ?? [];
  // New events push some of the first page into the second.
  const seen = new Set(known.map((event) => event.number));
  const events = [...known, ...mine.events.filter((event) => !seen.has(event.number))];
  return (
    <Fragment>
      <div class="title">
        <div>
          <h1>Events</h1>
          <div class="soft">Each event is shown with its consequence.</div>
        </div>
        <form class="acts" role="search" onSubmit={(event) => event.preventDefault()}>
          <input
            type="search"
            aria-label="Search"
            placeholder="Search"
            value={text}
            onInput={(event) =>
              history.replaceState(null, '', to.history(event.currentTarget.value, half)) ??
              dispatchEvent(new HashChangeEvent('hashchange'))
            }
          />
          {halves.map(([name, said]) => (
            <a class="button" href={to.history(text, name)} aria-current={name === half ? 'true' : undefined}>
              {said}
            </a>
          ))}
        </form>
      </div>
      {events.length === 0 ? (
        <p class="nothing sheet">
          {first.value || known.length
            ? 'No matching events.'
            : first.trouble || 'No events yet.'}
        </p>
      ) : (
        <Table
          label="Events"
          class="keys times"
          rows={plain(events, (event) => String(event.number))}
          stamp={() => ''}
          columns={[{ head: 'Time', width: '120px' }, { head: 'Component', width: '120px', hide: true }, { head: 'Event' }]}
          cells={(event) => [
            <time title={fully(event.at_ms)}>{moment(event.at_ms, now)}</time>,
            <span class={`soft ${event.half ?? ''}`}>{event.half ?? ''}</span>,
            <Fragment>
              {withLinks(event.text, event.subject ? [event.subject] : [])}
              {event.consequence && <So text={event.consequence} />}
            </Fragment>,
          ]}
        />
      )}
      {next > 0 && (
        <p class="more">
          <button type="button" class="link" onClick={more}>
            Older events
          </button>{' '}
          {mine.trouble}
        </p>
      )}
    </Fragment>
  );
}
