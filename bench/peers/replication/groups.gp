# The upper part of the picture of plot.gp: the groups `capacity`, `contention` and `mixes`.
set grid ytics
set format y "%.0s %c"
set yrange [0:*]
set ylabel "strong reads a second"
set size 0.5,0.2
set origin 0,0.8
set title "read capacity, with a fixed processor share for each agent"
set xlabel "length of the chain"
set xrange [0.5:7.5]
set xtics 1,2
set key top left reverse Left
stats [*:*] [*:*] of("capacity") every ::0::0 using 3 name "one" nooutput
plot one_max * x title "linear" lc rgb "gray" dt 2, \
  of("capacity") using 2:3:4:5 title "CRAQ" with yerrorlines ls 1, \
  of("capacity") using 2:6:7:8 title "tail only" with yerrorlines ls 2

set origin 0.5,0.8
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
set size 0.7,0.16
set origin 0,0.64
set title "workloads of YCSB, 16 clients, without processor limits"
set xrange [-0.6:5.6]
set key top right horizontal
name = "mixes"
plot @bars

set size 0.3,0.16
set origin 0.7,0.64
set title "sequential reads"
set xrange [-0.6:0.6]
set key off
name = "sequential"
plot @bars
unset offsets
unset ylabel
