# gnuplot -e "columns='failover.columns'" -e "image='bench/failover.svg'" bench/failover/plot.gp
set terminal svg size 900,420 background "white" font "sans,12"
set output image
set style data boxplot
set style boxplot nooutliers
set style fill solid 0.3 border
set ylabel "longest gap in acknowledged writes, ms"
set yrange [0:*]
set grid ytics
set key off
faults = "kill leave stop cut hang"
places = "head middle tail leader"
set xtics rotate by -45
pick(fault, place) = sprintf("< awk '/^busy %s %s / { print $5, $2 \"-\" $3 }' %s", fault, place, columns)
plot for [f = 1:5] for [p = 1:4] pick(word(faults, f), word(places, p)) using (5 * f + p):1:(0.6):2 linetype p
