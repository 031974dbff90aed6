// Replaces the search script of mkdocs, which needs a web server for its worker and its index.
// hooks.py writes sections.js. It is loaded when the search first opens.
"use strict";
{
  const RESULTS_MAX = 30;
  const EXCERPT_LENGTH = 220;
  const input = document.getElementById("mkdocs-search-query");
  const output = document.getElementById("mkdocs-search-results");
  let loading;

  const element = (tag, properties, ...children) => {
    const made = Object.assign(document.createElement(tag), properties);
    made.append(...children);
    return made;
  };
  const urlOf = path => `${base_url.replace(/\/$/, "")}/${path}`;
  const load = path => new Promise((onload, onerror) =>
    document.head.append(element("script", {src: urlOf(path), onload, onerror})));

  const buildIndex = async () => {
    await Promise.all([load("search/lunr.js"), load("search/sections.js")]);
    lunr.tokenizer.separator = /\W+/; // finds async_put in node.async_put("a")
    return lunr(builder => {
      builder.pipeline.remove(lunr.stopWordFilter); // "get" and "can" are parts of commands
      builder.field("title", {boost: 5});
      builder.field("page", {boost: 2});
      builder.field("text");
      searchSections.forEach((section, id) => builder.add({...section, id}));
    });
  };

  // Returns the sections that contain every word, also as a prefix. The best one is first.
  const find = (index, words) => {
    const scores = words.map(word => new Map(index.query(query => {
      query.term(word, {boost: 10});
      query.term(word, {usePipeline: false, wildcard: lunr.Query.wildcard.TRAILING});
    }).map(({ref, score}) => [ref, score])));
    const total = ref => scores.reduce((sum, each) => sum + each.get(ref), 0);
    return [...scores[0].keys()].filter(ref => scores.every(each => each.has(ref)))
      .sort((a, b) => total(b) - total(a)).map(ref => searchSections[ref]);
  };

  const resultOf = ({location, page, title, text}, words) => {
    const pattern = new RegExp(`\\b(${words.join("|")})`, "i");
    const start = text.lastIndexOf(" ", text.search(pattern) - 60) + 1;
    const end = start + EXCERPT_LENGTH;
    const excerpt = (start ? "… " : "") + text.slice(start, end) + (end < text.length ? " …" : "");
    const link = element("a", {href: urlOf(location)}, page === title ? title : `${page} › ${title}`);
    const parts = excerpt.split(pattern).map((part, i) => i % 2 ? element("mark", {}, part) : part);
    return element("article", {}, element("h3", {}, link), element("p", {}, ...parts));
  };

  const search = async () => {
    if (!loading) output.textContent = "Loading the index…";
    const index = await (loading ??= buildIndex().catch(() => null));
    if (!index) return output.replaceChildren("The search index could not be loaded.");
    const words = input.value.toLowerCase().match(/\w+/g);
    if (!words) return output.replaceChildren();
    const results = find(index, words).slice(0, RESULTS_MAX).map(section => resultOf(section, words));
    output.replaceChildren(...results.length ? results : [output.dataset.noResultsText]);
  };

  input.addEventListener("focus", search, {once: true});
  input.addEventListener("input", search);
  input.form.addEventListener("submit", async event => {
    event.preventDefault();
    await search();
    output.querySelector("a")?.click();
  });
  input.value = new URLSearchParams(window.location.search).get("q") ?? "";
  if (input.value) search();
}
