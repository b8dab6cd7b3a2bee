using System.Linq;
using System.Text;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>What must hold when <c>doctor</c> finds nothing.</summary>
internal static class HealthChecks
{
    public static void Run(HandRunLife life)
    {
        DataChecks.Run(life, life.Has(Features.Standby) ? life.Standby : null);
        life.Check(() => RoleNamesTheSource(life));
        life.Check(() => HealthNamesTheSource(life));

        // The next episode may need the last writes from the backup.
        if (life.Has(Features.Backup)) Ambient.Sleep(BackupChecks.LagMs);
    }

    private static void RoleNamesTheSource(HandRunLife life) => ClusterLife.Require(
        life.Sides.Where(static side => side.Info("replication", "role") == "master").SequenceEqual([life.Source]),
        Rule.NoFalseOk, "role:master on primary-port does not tell the source from the standby");

    private static void HealthNamesTheSource(HandRunLife life)
    {
        ClusterLife.Require(life.Source.Machines.Any(Passes) && !life.Standby.Machines.Any(Passes),
            Rule.NoFalseOk, "/health/primary does not tell the source from the standby");

        static bool Passes(Machine machine)
        {
            using var http = Connection.Open(new Endpoint(machine.Host, Machine.MetricsPort), new() { ReplyTimeoutMs = 10_000 });
            http.Raw(Encoding.ASCII.GetBytes($"GET /health/primary HTTP/1.1\r\nHost: {machine.Host}\r\n\r\n"));
            return string.Concat("HTTP/1.1 200".Select(_ => (char)http.ReadRaw(1)[0])).EndsWith("200");
        }
    }
}
