# gnuplot -e "columns='targets.columns'" -e "image='targets.svg'" bench/peers/replication/plot.gp
# Draws how far each target is reached. If the run had the groups `capacity`, `contention` and `mixes`, it also draws
# these. Run it in the root of the checkout. An image whose name ends in .png is a PNG.
#
# Tabs separate the columns. Each figure is followed by the lowest and the highest figure of the rounds.
#   target, name, share of the target that is reached (3-5), that of the floor or 0, ratio and target as a text
#   capacity|contention|mixes|sequential, x, operations a second at all replicas (3-5) and at the tail only (6-8),
#     acknowledged writes a second beside each of them (9, 10)
of(name) = sprintf("< awk '$1 == \"%s\"' '%s'", name, columns)
count(name) = int(system(sprintf("awk '$1 == \"%s\"' '%s' | wc -l", name, columns)))
has_groups = count("capacity") && count("contention") && count("mixes")
height = has_groups ? 1600 : 130 + 24 * count("target")
if (image[strlen(image) - 3:] eq ".png") {
  set terminal pngcairo size 1200,height noenhanced font "sans,9"
} else {
  set terminal svg size 1200,height noenhanced background "white" font "sans,12"
}
set output image
set datafile separator tab
green = "#2ca02c"
blue = "#1f77b4"
set style line 1 lc rgb green lw 2 pt 7 ps 0.6
set style line 2 lc rgb blue lw 2 pt 5 ps 0.6
set multiplot
if (has_groups) { load "bench/peers/replication/groups.gp" }

set size 1,(has_groups ? 0.64 : 1)
set origin 0,0
set title "share of each target that is reached; a line spans the rounds"
set lmargin at screen 0.35
set rmargin at screen 0.68
set bmargin 4
set logscale x
least = 0.2
most = 5
set xrange [least:most]
set xtics ("0.2 or less" least, 0.5, "target" 1, 2, "5 or more" most)
set yrange [count("target") - 0.4:-0.6]
set y2range [count("target") - 0.4:-0.6]
set ytics scale 0 nomirror
set y2tics scale 0
set grid xtics ytics
set arrow from 1, graph 0 to 1, graph 1 nohead lw 1.5
set key at screen 0.51, character 1 center horizontal reverse Left
shown(value) = value < least ? least : value > most ? most : value
plot of("target") using ($3 >= 1 ? shown($3) : NaN):0:(shown($4)):(shown($5)) title "met" with xerrorbars ls 1 ps 0.9, \
  of("target") using ($3 < 1 ? shown($3) : NaN):0:(shown($4)):(shown($5)) title "missed" \
    with xerrorbars lc rgb "#d62728" lw 2 pt 5 ps 0.8, \
  of("target") using ($6 > 0 ? shown($6) : NaN):0 title "floor" with points pt 2 lw 2 lc rgb blue, \
  of("target") using (least):0:ytic(2):y2tic(7) notitle with dots
unset multiplot
