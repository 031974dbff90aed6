# gnuplot -e "columns='replication.columns'" -e "image='bench/replication.svg'" bench/peers/replication/plot.gp
# Draws a run with all groups. An image whose name ends in .png is a PNG.
#
# Tabs separate the columns. Each figure is a median, followed by the lowest and the highest figure of the rounds.
#   capacity|contention|mixes|sequential, x, operations a second at all replicas (3-5) and at the tail only (6-8),
#     acknowledged writes a second beside each of them (9, 10)
#   ratio, name, ratio (3-5), ratio of the bare server or 0
if (image[strlen(image) - 3:] eq ".png") {
  set terminal pngcairo size 1000,1250 noenhanced font "sans,9"
} else {
  set terminal svg size 1000,1250 noenhanced background "white" font "sans,12"
}
set output image
set datafile separator tab
of(name) = sprintf("< awk '$1 == \"%s\"' '%s'", name, columns)
green = "#2ca02c"
blue = "#1f77b4"
set style line 1 lc rgb green lw 2 pt 7 ps 0.6
set style line 2 lc rgb blue lw 2 pt 5 ps 0.6
set grid ytics
set multiplot

set format y "%.0s %c"
set yrange [0:*]
set ylabel "strong reads a second"
set size 0.5,0.24
set origin 0,0.76
set title "read capacity, with a fixed processor share for each agent"
set xlabel "length of the chain"
set xrange [0.5:7.5]
set xtics 1,2
set key top left reverse Left
stats [*:*] [*:*] of("capacity") every ::0::0 using 3 name "one" nooutput
plot one_max * x title "linear" lc rgb "gray" dt 2, \
  of("capacity") using 2:3:4:5 title "CRAQ" with yerrorlines ls 1, \
  of("capacity") using 2:6:7:8 title "tail only" with yerrorlines ls 2

set origin 0.5,0.76
set title "the same in a chain of 3, beside writes to 100 objects"
set xlabel "acknowledged writes a second"
set xrange [-150:4150]
set xtics 0,1000
set key top right noreverse Right
plot of("contention") using 9:3:4:5 title "CRAQ" with yerrorlines ls 1, \
  of("contention") using 10:6:7:8 title "tail only" with yerrorlines ls 2

bars = 'of(name) using ($0 - 0.18):3:4:5:(0.33) title "CRAQ" with boxerrorbars ls 1 lw 1, ' . \
  'of(name) using ($0 + 0.18):6:7:8:(0.33) title "tail only" with boxerrorbars ls 2 lw 1, ' . \
  'of(name) using 0:(0):xtic(2) notitle with dots'
set style fill solid 0.3 border
set offsets 0, 0, graph 0.15, 0
unset xlabel
set ylabel "operations a second"
set size 0.7,0.21
set origin 0,0.55
set title "workloads of YCSB, 16 clients, without processor limits"
set xrange [-0.6:5.6]
set key top right horizontal
name = "mixes"
plot @bars

set size 0.3,0.21
set origin 0.7,0.55
set title "sequential reads"
set xrange [-0.6:0.6]
set key off
name = "sequential"
plot @bars

stats [*:*] [*:*] of("ratio") using 3 name "ratio" nooutput
set size 1,0.55
set origin 0,0
set title "ratios; a line spans the rounds"
unset offsets
unset ylabel
set logscale x
set xrange [0.1:50]
set xtics (0.1, 0.2, 0.5, 1, 2, 5, 10, 20, 50)
set yrange [ratio_records - 0.4:-0.6]
set ytics scale 0
set grid xtics ytics
set key at screen 0.5,0.02 center horizontal reverse Left
set bmargin 5
given(value) = value > 0 ? value : NaN
plot of("ratio") using (given($3)):0:4:5 title "artillery" with xerrorbars ls 1, \
  of("ratio") using (given($6)):0 title "bare server" with points pt 2 lc rgb blue, \
  of("ratio") using (0.1):0:ytic(2) notitle with dots
unset multiplot
