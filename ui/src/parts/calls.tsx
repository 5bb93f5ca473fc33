// Who calls whom: one app in the middle, left who calls it, right whom it calls. The thicker, the more often.
import { ComponentChildren, Fragment, h } from 'preact';
import { useState } from 'preact/hooks';
import { Call, isApp, Peer, peerSaid, rateSaid, thickness, timeSaid } from '../data/calls';
import { to } from '../route';

const shown_at_first = 6;
// Of one entry, in px: the style sheet has the same, so that each line ends at its name.
const entry_px = 60;

function Lines({ peers, toward }: { peers: Peer[]; toward: boolean }) {
  const high = Math.max(1, peers.length) * entry_px;
  const [near, far] = toward ? [100, 0] : [0, 100];
  return (
    <svg viewBox={`0 0 100 ${high}`} preserveAspectRatio="none" style={{ height: `${high}px` }} aria-hidden="true">
      {peers.map((peer, at) => {
        const y = at * entry_px + 14;
        return (
          <path
            d={`M${far} ${y}C50 ${y} 50 ${high / 2} ${near} ${high / 2}`}
            stroke-width={thickness(peer.perSecond)}
            vector-effect="non-scaling-stroke"
          />
        );
      })}
    </svg>
  );
}

function Counted({ call, alone }: { call: Call; alone: boolean }) {
  const failed = call.failed > 0 && `${call.failed.toLocaleString('en')} of ${call.count.toLocaleString('en')} failed`;
  const time = timeSaid(call);
  return (
    <Fragment>
      <small title={[rateSaid(call), failed, time].filter(Boolean).join(', ')}>
        {failed && <span class="trouble">{failed}; </span>}
        {rateSaid(call)}
        {alone && !failed && ', none failed'}
      </small>
      {alone && time && <small>{time}</small>}
    </Fragment>
  );
}

function Side({ label, peers, none, toward }: { label: string; peers: Peer[]; none: string; toward: boolean }) {
  const [all, setAll] = useState(false);
  // The busiest are shown, by name: they keep their places while the numbers change.
  const seen = peers.slice(0, all ? undefined : shown_at_first).sort((a, b) => a.id.localeCompare(b.id));
  return (
    <div class={toward ? 'side toward' : 'side'}>
      <h3>{label}</h3>
      <ul aria-label={label}>
        {seen.map((peer) => (
          <li key={peer.id}>
            {isApp(peer.id) ? (
              <a class="name" href={to.address(peerSaid(peer.id))} title={peerSaid(peer.id)}>
                {peerSaid(peer.id)}
              </a>
            ) : (
              <span title={peer.id ? 'Through the ingress' : 'Not apps, or apps that you have no permission to see'}>
                {peerSaid(peer.id)}
              </span>
            )}
            {peer.calls.map((call) => (
              <Counted call={call} alone={peer.calls.length === 1} />
            ))}
          </li>
        ))}
        {seen.length === 0 && <li class="soft">{none}</li>}
      </ul>
      <Lines peers={seen} toward={toward} />
      {seen.length < peers.length && (
        <button type="button" class="link" onClick={() => setAll(true)}>
          {peers.length - seen.length} more
        </button>
      )}
    </div>
  );
}

interface Props {
  callers: Peer[];
  called: Peer[];
  // Said where there is nobody.
  none: string;
  // What the numbers are, or why there are none.
  note: string;
  // The app.
  children: ComponentChildren;
}

export function WhoCallsWhom({ callers, called, none, note, children }: Props) {
  return (
    <section class="loom" aria-label="Traffic">
      <div class="me">{children}</div>
      <Side label="Inbound" peers={callers} none={none} toward />
      <Side label="Outbound" peers={called} none={none} toward={false} />
      <p class="soft">{note}</p>
    </section>
  );
}
