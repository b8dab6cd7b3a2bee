using System.IO;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>The first start of <c>hexad run</c> with what real platforms give a container.</summary>
public sealed class ContainerStartTests
{
    [Theory]
    [InlineData("ip address add fd77::2/64 dev one nodad; ip address add 169.254.172.2/22 dev two", "", "^address fd77::2")]
    [InlineData("ip address add 10.1.0.1/24 dev one; ip address add 172.17.0.1/16 dev two", "--peers localhost,b", "add --address")]
    [InlineData("", "--node-memory 256Mi", "^node-memory (256mb|268435456)")]
    [InlineData("mkdir secrets/password", "", "password is a directory")]
    [InlineData("export HEXAD_PEER=a,b", "", "HEXAD_PEER is no option")]
    [InlineData("export HEXAD_PODS_SERVICE_HOST=10.0.0.1 HEXAD_PORT_6379_TCP_PROTO=tcp HEXAD_PODS_PORT=tcp://10.0.0.1:1", "", "^address")]
    public void It_takes_the_right_value_or_names_what_is_missing(string preparation, string options, string expected)
    {
        Assert.SkipUnless(Shell.Run("unshare", ["--net", "true"]).Code == 0, "Namespaces cannot be made here");
        DirectoryInfo folder = Directory.CreateTempSubdirectory("hexad-start-");
        Outcome outcome = Shell.Run("unshare", ["--net", "--pid", "--fork", "--mount-proc", "sh", "-ec", $"""
            unset $(env | grep -oE '^HEXAD_\w+'); cd "$1"; mkdir secrets; echo 0123456789abcdefghij >secrets/join-key
            ip link add one up type veth peer name two; ip link set two up; ip link set lo up
            {preparation}
            "$0" run --dir data --name localhost --secrets secrets {options} >log 2>&1 &
            for _ in $(seq 600); do ! grep -qsE "$2" log data/machine.conf || exit 0; sleep 0.1; done
            cat log data/machine.conf; exit 1
            """, SourceTree.Hexad, folder.FullName, expected], limitMs: 120_000);
        folder.Delete(recursive: true);
        Assert.True(outcome.Code == 0, $"{outcome}");
    }
}
