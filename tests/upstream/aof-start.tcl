# For the units that start servers on append-only files. Hexad loads those while it opens its ports, and writes its first
# manifest in the background. This wait replaces the suite's own.

proc lacks_manifest config_file {
    set options {appendonly no appenddirname appendonlydir appendfilename appendonly.aof}
    foreach line [split [exec cat $config_file] \n] { dict set options [lindex $line 0] [lindex $line 1] }
    dict with options {}
    if {$appendonly eq "no"} { return 0 }
    set manifest [file join $dir $appenddirname $appendfilename.manifest]
    expr {![file exists $manifest] || ![string match {*type i*} [exec cat $manifest]]}
}

# Returns whether the port was busy. A server that refuses its files can end before it has opened any.
proc wait_server_started {config_file log args} {
    set pid [lindex $args end]
    wait_for_condition 1200 100 {
        ![file exists /proc/$pid/fd/1] || ([regexp -- " PID: $pid.*Server initialized" [exec cat $log]] && ![lacks_manifest $config_file])
    } else {
        fail "The server has neither started nor ended"
    }
    regexp {Failed listening on port} [exec cat $log]
}
