using System.Text.RegularExpressions;
using Hexad.Processes;
using Xunit;

namespace Hexad.Releases.Tests;

[Trait("length", "long"), Trait("stage", "soak")]
public sealed class MachineAdviceTests
{
    [Fact]
    public void A_machine_with_fewer_open_files_blocks_no_change_and_status_prints_a_limit_that_fits()
    {
        Terminal.SkipUnlessAvailable();
        using var terminal = new Terminal(SourceTree.Hexad);
        terminal.Require("""
            export HEXAD_DIR=m1 && hexad create --sharded --replicas 1 --address 127.0.0.1 --node-memory 64mb &&
            hexad join $(hexad token) --dir m2 --address 127.0.0.2 && hexad join $(hexad token) --dir m3 --address 127.0.0.3 &&
            hexad status --wait && (ulimit -n 900 && hexad service restart --dir m3)
            """);

        terminal.Require("hexad rotate secrets");

        string status = terminal.Run("hexad status --all").Output;
        Match advice = Regex.Match(status, @"cli -h \S+ -p \d+ CONFIG SET maxclients \d+");
        Assert.True(advice.Success, status);
        terminal.Require($"hexad {advice.Value} && hexad status --wait");
    }

    [Fact]
    public void A_new_address_needs_a_new_certificate_of_the_operator_and_then_keeps_the_data()
    {
        Terminal.SkipUnlessAvailable();
        using var terminal = new Terminal(SourceTree.Hexad);
        terminal.Require("""
            issue() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 300 "$@"; }
            own() { echo --dir m$1 --address 127.0.0.$1 --cert $1.crt --key $1.key; }
            issue -subj /CN=authority -keyout ca.key -out ca.crt && for n in 1 2 3 4; do
                issue -subj /CN=m$n -keyout $n.key -out $n.crt -CA ca.crt -CAkey ca.key \
                    -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:127.0.0.$n
            done && hexad create --sharded --replicas 1 $(own 1) --cacert ca.crt --node-memory 64mb &&
            hexad join $(hexad token --dir m1) $(own 2) && hexad join $(hexad token --dir m1) $(own 3) &&
            hexad status --wait --dir m1 && HEXAD_DIR=m1 hexad cli -e mset a 1 b 2 c 3
            """);

        Outcome refusal = terminal.Run("hexad address 127.0.0.4 --dir m3");
        Match files = Regex.Match(refusal.Error, @"Overwrite (\S+) and (\S+) first");
        Assert.True(refusal.Code == 1 && files.Success, $"{refusal}");
        terminal.Require($"cp 4.crt {files.Groups[1]} && cp 4.key {files.Groups[2]} && hexad address 127.0.0.4 --dir m3");

        Assert.Contains("127.0.0.4", terminal.Require("hexad status --wait --dir m1"));
        Assert.Equal("1\n2\n3", terminal.Require("HEXAD_DIR=m3 hexad cli mget a b c"));
    }
}
