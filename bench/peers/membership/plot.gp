# gnuplot -e "columns='membership.columns'" -e "image='bench/membership.svg'" bench/peers/membership/plot.gp
# Needs a run with all measures, at 8, 32 and 64 nodes. The curves show every sample at its percentile, so a flat
# part separates results of two kinds.
set terminal svg size 1200,800 background "white" font "sans,12"
set output image
libraries = "ours memberlist serf memberlist-20ms serf-20ms"
array titles = ["artillery", "memberlist", "Serf", "memberlist, 20 ms", "Serf, 20 ms"]
set linetype 1 lc rgb "#2ca02c" lw 2 pt 7 ps 0.5
set linetype 2 lc rgb "#1f77b4" lw 2 pt 7 ps 0.5
set linetype 3 lc rgb "#ff7f0e" lw 2 pt 7 ps 0.5
set linetype 4 lc rgb "#1f77b4" lw 2 pt 6 ps 0.5 dt "-"
set linetype 5 lc rgb "#ff7f0e" lw 2 pt 6 ps 0.5 dt "-"
values(measure, l, nodes) = sprintf("< awk '$1 == \"%s\" && $2 == \"%s\" && $3 == %s { print $4 }' %s", measure, word(libraries, l), nodes, columns)
ranked(measure, l, nodes) = values(measure, l, nodes) . " | sort -g | awk '{ v[NR] = $1 } END { print v[1], 0; for (i = 1; i <= NR; ++i) print v[i], 100 * i / NR }'"
set multiplot layout 2,3
set grid
set key bottom right font ",10" samplen 2
set ylabel "percentile"
set yrange [0:101]
set ytics (0, 10, 25, 50, 75, 90, 100)
set logscale x
set xlabel "ms"
set xrange [0.1:200000]
set xtics ("1" 1, "10" 10, "100" 100, "1,000" 1000, "10,000" 10000)
do for [nodes in "8 32 64"] {
  set title "event of 64 bytes at the last node, " . nodes . " nodes"
  plot for [l=1:(nodes eq "64" ? 3 : 5)] ranked("event", l, nodes) with steps lt l title titles[l]
}
set xtics autofreq
set xlabel "s"
set autoscale x
set title "leave at the last node, 32 nodes"
plot for [l=1:5] ranked("leave", l, "32") with steps lt l notitle
unset logscale x
set title "SIGKILL until the first report, 32 nodes"
plot for [l=1:3] ranked("first_report", l, "32") with steps lt l title titles[l]
set title "all joined at once until every view is full (limit: 10 s)"
set xlabel "nodes"
set xrange [0:12]
set xtics ("8" 2, "32" 6, "64" 10)
set ylabel "s"
set logscale y
set yrange [0.001:20]
set ytics autofreq
plot for [s=1:3] for [l=1:3] values("views_full", l, word("8 32 64", s)) using (4 * s + l - 4):1 with points lt l title (s == 1 ? titles[l] : "")
unset multiplot
