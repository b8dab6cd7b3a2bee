using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>Runs docs/by-hand/migrate.md with the other versions of Redis and Valkey.</summary>
public sealed class MigrationTests : PageScene
{
    private const string Page = "docs/by-hand/migrate.md", NewestRedis = "redis-8.8";
    private const int NotInstalled = 77;

    public static TheoryData<string> Versions() => [.. OtherVersions.All.Except([NewestRedis])];

    [Theory, Trait("length", "long"), Trait("stage", "soak")]
    [MemberData(nameof(Versions))]
    public void Data_moves_from_every_other_version_and_back(string version) => Data_moves_from_other_versions_and_back(version);

    [Theory]
    [InlineData(NewestRedis)]
    public void Data_moves_from_other_versions_and_back(string version)
    {
        Assert.SkipUnless(OtherVersions.IsInstalled(version), OtherVersions.HowToInstall);
        // The page says that Redis 6.2 cannot read the files of Hexad.
        IEnumerable<string> sections = Sections(Page)
            .Where(section => version != "redis-6.2" || !section.StartsWith("With the files", StringComparison.Ordinal));
        // Nor can its scripts be made to refuse writes.
        if (version == "redis-6.2")
            sections = sections.Select(static it => it.Replace("cut-over\n", "cut-over --cluster-accept-loss\n", StringComparison.Ordinal));
        Run([$"PATH='{OtherVersions.Programs(version)}':$PATH", .. sections.SelectMany(Commands)]);
    }

    /// <summary>Both directions, for a node of a cluster.</summary>
    [Fact]
    public void The_files_of_a_cluster_node_keep_its_id_and_slots() => Run("""
        printf '%s\n' 'appendonly yes' 'cluster-enabled yes' 'daemonize yes' > redis.conf
        redis-server redis.conf
        hexad cli --wait 60 cluster myid > id
        redis-cli cluster addslotsrange 0 16383
        for server in 'hexad server' redis-server; do
          hexad cli --wait 60 incr moves
          hexad cli shutdown
          $server redis.conf
          hexad cli --wait 60 cluster myid | cmp - id
        done
        hexad cli --wait 60 get moves     # prints 2
        """);

    [Fact]
    public void The_source_of_an_import_has_its_own_TLS_and_login() => Run("""
        for name in old new; do
          openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=$name -keyout $name.key -out $name.crt
        done
        files() { echo "--tls-cert-file $1.crt --tls-key-file $1.key --tls-ca-cert-file $1.crt --daemonize yes"; }
        new() { hexad cli --tls --cacert new.crt --cert new.crt --key new.key "$@"; }
        old() { hexad cli -p 6400 -a secret --wait 60 "$@"; }
        redis-server --port 6400 --tls-port 6401 --requirepass secret --repl-diskless-sync-delay 0 $(files old)
        for port in 6379 6380 6381; do
          mkdir $port
          hexad server --port 0 --tls-port $port --dir $port --tls-cluster yes --cluster-enabled yes $(files "$PWD/new")
          new -p $port --wait 60 config set appendonly yes
        done
        new --cluster create 127.0.0.1:6379 127.0.0.1:6380 127.0.0.1:6381 --cluster-durable --cluster-yes
        old set followed 1
        from='rediss://:secret@127.0.0.1:6401 --cluster-from-cacert old.crt --cluster-from-cert old.crt --cluster-from-key old.key'
        from="$from --cluster-from-server-name old"
        new --cluster import 127.0.0.1:6379 --cluster-from $from --cluster-follow &
        new --cluster import 127.0.0.1:6379 --cluster-from $from --cluster-cut-over --cluster-compare --cluster-force
        old config set min-replicas-to-write 0
        old rename followed moved
        new --cluster import 127.0.0.1:6379 --cluster-from redis://:secret@127.0.0.1:6400
        old dbsize     # prints 0
        new -c get followed     # prints 1
        new -c get moved     # prints 1
        """);

    [Fact, Trait("length", "long")]
    public void A_Redis_with_a_working_BullMQ_moves_into_three_machines()
    {
        Assert.SkipUnless(Shell.Run("/bin/sh", ["-c", "command -v node"]).Code == 0, "There is no node here");
        Outcome outcome = Shell.Run("node",
            [SourceTree.PathTo("tests/tools/Applications/moving_in.js"), SourceTree.Hexad, "--megabytes", "6", "--compare"],
            limitMs: 480_000);
        Assert.SkipWhen(outcome.Code == NotInstalled, outcome.Output);
        Assert.True(outcome.Code == 0, $"{outcome}");
    }
}
