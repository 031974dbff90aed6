# gnuplot -e "columns='membership.columns'" -e "image='bench/membership.svg'" bench/peers/membership/plot.gp
# Draws the measures that the run has. The curves show every sample at its percentile, so a flat part separates
# results of two kinds.
panels = system("awk '$2 == \"ours\" && $1 ~ /^(event|event_under_loss|first_report|leave|views_full)$/ && !seen[$1, $3]++ { print $1, $3 }' " . columns)
count = words(panels) / 2
rows = (count + 2) / 3
set terminal svg size 1200, 400 * rows background "white" font "sans,12"
set output image
libraries = "ours memberlist serf memberlist-20ms serf-20ms"
array titles = ["artillery", "memberlist", "Serf", "memberlist, 20 ms", "Serf, 20 ms"]
set linetype 1 lc rgb "#2ca02c" lw 2
set linetype 2 lc rgb "#1f77b4" lw 2
set linetype 3 lc rgb "#ff7f0e" lw 2
set linetype 4 lc rgb "#9467bd" lw 2
set linetype 5 lc rgb "#d62728" lw 2
values(measure, l, nodes) = sprintf("< awk '$1 == \"%s\" && $2 == \"%s\" && $3 == %s { print $4 }' %s", measure, word(libraries, l), nodes, columns)
ranked(measure, l, nodes) = values(measure, l, nodes) . " | sort -g | awk '{ v[NR] = $1 } END { print v[1], 0; for (i = 1; i <= NR; ++i) print v[i], 100 * i / NR }'"
has(measure, l, nodes) = system(values(measure, l, nodes)[3:] . " | wc -l") + 0 > 0
title_of(measure) = measure eq "event" ? "event at the last node" : \
  measure eq "event_under_loss" ? "event, 10 % loss" : \
  measure eq "first_report" ? "SIGKILL until the first report" : \
  measure eq "leave" ? "leave at the last node" : "all joined until every view is full"
set multiplot layout rows, 3
set grid
set key below maxrows 2 font ",9" samplen 1
set bmargin 7
set rmargin 3
set xtics font ",10"
set ylabel "percentile"
set yrange [0:101]
set ytics (0, 10, 25, 50, 75, 90, 100)
set logscale x
set xlabel "seconds"
do for [p=1:count] {
  measure = word(panels, 2 * p - 1)
  nodes = word(panels, 2 * p)
  present = ""
  do for [l=1:5] {
    if (has(measure, l, nodes)) { present = present . " " . l }
  }
  set title title_of(measure) . ", " . nodes . " nodes"
  per_second = measure[1:5] eq "event" ? 1000.0 : 1.0
  plot for [l in present] ranked(measure, l + 0, nodes) using ($1 / per_second):2 with steps lt (l + 0) title titles[l + 0]
}
unset multiplot
