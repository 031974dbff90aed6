#pragma once

#include <cstddef>

namespace results {

/// The number of classes `colour0`, `colour1`, … below.
inline constexpr std::size_t page_colours = 8;

/// The report page up to its body, with the style sheet.
inline constexpr const char* page_head = R"(<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<title>Benchmark report</title>
<style>
:root { color-scheme: light dark; --page: #f5f6f8; --card: #fff; --text: #1c2330; --faint: #5b6575; --rule: #dfe3e9;
  --alert: #9a3f00; }
@media (prefers-color-scheme: dark) {
  :root { --page: #12151b; --card: #1b2029; --text: #e6e9ef; --faint: #9ba5b5; --rule: #323a47; --alert: #ffb36b; }
}
.colour0 { --colour: #3f87e8; } .colour1 { --colour: #e8912d; } .colour2 { --colour: #22a884; }
.colour3 { --colour: #cc6fae; } .colour4 { --colour: #8d75e0; } .colour5 { --colour: #dc5c4f; }
.colour6 { --colour: #4fbcd6; } .colour7 { --colour: #a8a132; }
.floor rect { opacity: .45; } .floor .trace { stroke-dasharray: 5 4; }
body { max-width: 68rem; margin: 0 auto; padding: 1.5rem 1rem 3rem; background: var(--page); color: var(--text);
  font: 15px/1.45 system-ui, sans-serif; font-variant-numeric: tabular-nums; overflow-wrap: anywhere; }
h1 { margin: 0; font-size: 1.7rem; } h2 { margin: 2.2rem 0 .6rem; font-size: 1.25rem; }
h3 { margin: 0; font-size: 1rem; }
p { margin: .2rem 0 .6rem; } ul { margin: .4rem 0; padding-left: 1.2rem; }
nav { display: flex; flex-wrap: wrap; gap: .4rem; margin: 1rem 0; }
nav a { padding: .15rem .7rem; border: 1px solid var(--rule); border-radius: 1rem; background: var(--card);
  color: inherit; text-decoration: none; }
article, .warnings { margin: .7rem 0; padding: 1rem; border: 1px solid var(--rule); border-radius: 8px;
  background: var(--card); break-inside: avoid; }
.warnings { padding-left: 2rem; border-color: var(--alert); color: var(--alert); }
.faint, .guarantees, .alert, figcaption, .legend, table, dl { font-size: .85rem; }
.faint, dt, th, figcaption { color: var(--faint); } .alert { color: var(--alert); font-weight: 600; }
.system { display: grid; grid-template-columns: 13rem minmax(0, 1fr) 9.5rem; gap: 0 1rem; align-items: center;
  margin-top: .5rem; }
.system > div { grid-column: 2 / -1; } .median { text-align: right; }
svg { display: block; overflow: visible; } rect, circle { fill: var(--colour); }
.bar { width: 100%; height: 18px; } .range { stroke: var(--text); stroke-width: 1.3; }
.plots { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(24rem, 100%), 1fr)); gap: 0 2rem;
  align-items: center; }
figure { margin: 1rem 0 0; } .plot { width: calc(100% - 76px); height: 180px; margin: 16px 16px 30px 60px; }
.grid { stroke: var(--rule); } .trace { stroke: var(--colour); stroke-width: 2; }
text { fill: var(--faint); font-size: 11px; } .x { text-anchor: middle; }
.y { text-anchor: end; dominant-baseline: middle; }
.legend { display: flex; flex-wrap: wrap; justify-content: center; gap: 0 1rem; padding: 0; list-style: none; }
.legend li::before { content: "● "; color: var(--colour); }
.table { margin-top: .8rem; overflow-x: auto; } table { width: 100%; border-collapse: collapse; }
th, td { padding: .3rem .5rem; border-bottom: 1px solid var(--rule); text-align: right; white-space: nowrap; }
th:first-child, td:first-child { padding-left: 0; text-align: left; }
dl { display: grid; grid-template-columns: 6.5rem 1fr; gap: .15rem .6rem; margin: .5rem 0 0; } dd { margin: 0; }
@media (max-width: 40rem) {
  .system { grid-template-columns: minmax(0, 1fr) fit-content(50%); grid-auto-flow: dense; }
  .system > div, .bar { grid-column: 1 / -1; }
}
</style>
)";

}  // namespace results
