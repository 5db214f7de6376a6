// Draws the result of a query with Chart.js. The chart's settings are kept in the page's URL, so that a link shows the
// same picture. Labels are drawn on a canvas, so they can never be interpreted as markup.
"use strict";
(() => {
  const MAX_SLICES = 8; // the most slices in a pie, and the number of colours in app.css
  const MAX_LABEL = 28; // characters, on an axis or in a legend

  const section = document.getElementById("chart");
  const result = JSON.parse(section.dataset.result);
  const [kind, ySelect, xSelect] = ["chart", "y", "x"].map((name) => section.querySelector(`[name=${name}]`));
  const canvas = section.querySelector("canvas");
  const save = section.querySelector("button");

  const positions = result.columns.map((_, i) => i);
  const valuesOf = (column) => result.rows.map((row) => row[column]);
  const isNumber = (value) => typeof value === "number";
  const numeric = positions.filter((i) => valuesOf(i).some(isNumber));
  const shorten = (text) => (text.length > MAX_LABEL ? text.slice(0, MAX_LABEL - 1) + "…" : text);
  const dates = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "short" });
  const labelOf = (value) => (result.history ? dates.format(new Date(value)) : String(value ?? "null"));

  // offerChoices fills the chart's menus. It preselects the values in the URL, or else values that suit the shape of
  // the result.
  function offerChoices() {
    const x = positions.find((i) => !numeric.includes(i)) ?? (positions.length > 1 ? 0 : "row");
    const ys = numeric.filter((i) => i !== x);
    xSelect.append(...positions.map((i) => new Option(shorten(result.columns[i]), i)), new Option("row number", "row"));
    if (ys.length > 1) ySelect.append(new Option("all numbers", "all"));
    ySelect.append(...numeric.map((i) => new Option(shorten(result.columns[i]), i)));
    if (!result.history) ySelect.append(new Option("number of rows", "count"));

    const isSummary = ys.length > 0 && result.rows.length > 1 && positions.length - ys.length <= 1 && positions.length <= 4;
    const isSequence = numeric.includes(x) || result.rows.length > 50 || /^\d{4}-\d\d/.test(result.rows[0][x]);
    kind.value = result.history || (isSummary && isSequence) ? "line" : isSummary ? "bar" : "none";
    xSelect.value = x;
    ySelect.selectedIndex = ys.length === 1 ? numeric.indexOf(ys[0]) : 0;

    const asked = new URLSearchParams(location.search);
    for (const select of [kind, xSelect, ySelect]) {
      if ([...select.options].some((option) => option.value === asked.get(select.name))) select.value = asked.get(select.name);
    }
  }

  // chosenData returns the values along the x axis, and the series of numbers for them.
  function chosenData() {
    const xs = xSelect.value === "row" ? result.rows.map((_, i) => i + 1) : valuesOf(xSelect.value);
    if (ySelect.value === "count") {
      const counts = new Map();
      for (const x of xs) counts.set(x, (counts.get(x) ?? 0) + 1);
      return { xs: [...counts.keys()], series: [{ label: "rows", data: [...counts.values()] }] };
    }

    const columns = ySelect.value === "all" ? numeric.filter((i) => String(i) !== xSelect.value) : numeric.filter((i) => String(i) === ySelect.value);
    return { xs, series: columns.map((i) => ({ label: result.columns[i], data: valuesOf(i).map((v) => (isNumber(v) ? v : null)) })) };
  }

  // pieData returns the positive numbers of a series, with the smallest ones combined into one slice.
  function pieData(xs, { label, data }, colours) {
    const slices = data.map((n, i) => [labelOf(xs[i]), n]).filter(([, n]) => n > 0);
    slices.sort((a, b) => b[1] - a[1]);
    if (slices.length > MAX_SLICES) {
      const rest = slices.splice(MAX_SLICES - 1);
      slices.push([`${rest.length} others`, rest.reduce((sum, [, n]) => sum + n, 0)]);
    }
    return { labels: slices.map(([name]) => shorten(name)), datasets: [{ label, data: slices.map(([, n]) => n), backgroundColor: colours }] };
  }

  // axisChart returns the data and the scales of a chart with axes. Line and point charts get a linear x axis if the x
  // values are numbers.
  function axisChart(xs, series, colours) {
    const isToScale = kind.value !== "bar" && xs.every(isNumber);
    const datasets = series.map(({ label, data }, i) => ({
      label: shorten(label),
      data: isToScale ? data.map((y, row) => ({ x: xs[row], y })).sort((a, b) => a.x - b.x) : data,
      borderColor: colours[i % colours.length],
      backgroundColor: colours[i % colours.length],
      borderDash: i < colours.length ? [] : [6, 4],
      borderWidth: kind.value === "bar" ? 0 : 2,
      maxBarThickness: 64,
      pointRadius: kind.value === "line" && xs.length > 60 ? 0 : 3,
      showLine: kind.value === "line",
      stepped: result.history, // a value holds until the next commit
    }));

    const x = isToScale // the numbers may be years, which have no thousands separators and no halves
      ? { type: "linear", ticks: { format: { useGrouping: false }, ...(xs.every(Number.isInteger) && { precision: 0 }) } }
      : { type: "category", grid: { display: false }, ticks: { callback: (i) => shorten(labelOf(xs[i])), ...(result.history && { maxRotation: 0, autoSkipPadding: 24 }) } };
    const areWhole = series.every(({ data }) => data.every((n) => Number.isInteger(n ?? 0)));
    return { data: { labels: isToScale ? [] : xs.map(labelOf), datasets }, scales: { x, y: { ticks: areWhole ? { precision: 0 } : {} } } };
  }

  function draw() {
    Chart.getChart(canvas)?.destroy();
    const { xs, series } = chosenData();
    const isShown = kind.value !== "none" && series.length > 0;
    const isPie = kind.value === "pie";
    canvas.parentElement.hidden = ySelect.parentElement.hidden = !isShown && kind.value === "none";
    xSelect.parentElement.hidden = !isShown || result.history;
    save.hidden = !isShown;

    const notes = [
      result.cut && `The chart shows only the first ${result.rows.length.toLocaleString()} rows.`,
      isPie && series.length > 1 && `A pie shows only ${series[0].label}.`,
      isPie && series[0]?.data.some((n) => n < 0) && "A pie leaves out negative numbers.",
    ];
    section.querySelector(".note").textContent = isShown ? notes.filter(Boolean).join(" ") : "";
    canvas.ariaLabel = `Chart of ${series.map((s) => s.label).join(", ")}. The table below has its numbers.`;
    if (!isShown) return;

    const style = getComputedStyle(section);
    const colours = Array.from({ length: MAX_SLICES }, (_, i) => style.getPropertyValue(`--l${i}`));
    Chart.defaults.color = style.getPropertyValue("--soft");
    Chart.defaults.borderColor = style.getPropertyValue("--line");
    Chart.defaults.elements.arc.borderColor = style.getPropertyValue("--paper");
    Chart.defaults.font.family = style.fontFamily;

    const { data, scales } = isPie ? { data: pieData(xs, series[0], colours) } : axisChart(xs, series, colours);
    new Chart(canvas, {
      type: kind.value === "scatter" ? "line" : kind.value,
      data,
      options: {
        scales,
        animation: false,
        maintainAspectRatio: false,
        interaction: { mode: isPie || kind.value === "scatter" ? "nearest" : "index", intersect: isPie },
        plugins: { legend: { position: "bottom", labels: { boxWidth: 12 } } },
      },
    });
  }

  // The canvas is transparent, so the picture gets the page's background, without which its labels may be unreadable.
  save.addEventListener("click", () => {
    const picture = Object.assign(document.createElement("canvas"), { width: canvas.width, height: canvas.height });
    const pen = picture.getContext("2d");
    pen.fillStyle = getComputedStyle(section).getPropertyValue("--paper");
    pen.fillRect(0, 0, picture.width, picture.height);
    pen.drawImage(canvas, 0, 0);
    Object.assign(document.createElement("a"), { href: picture.toDataURL(), download: "chart.png" }).click();
  });

  section.addEventListener("change", () => {
    const address = new URLSearchParams(location.search);
    for (const select of [kind, xSelect, ySelect]) address.set(select.name, select.value);
    history.replaceState(null, "", `?${address}`);
    draw();
  });
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", draw);

  offerChoices();
  section.hidden = false;
  draw();
})();
