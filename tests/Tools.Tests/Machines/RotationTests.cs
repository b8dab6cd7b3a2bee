using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;

using Hexad.Client;
using Hexad.Machines;

using Xunit;

namespace Hexad.Tools.Tests;

public sealed class RotationTests : SetupScene
{
    private const string Name = MachineSecrets.BusSecret;

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Machines_accept_each_other_wherever_a_rotation_stops_and_whichever_goes_on(int successor)
    {
        MachineDirectory[] machines = [Machine(1), Machine(2)];
        for (int writeCount = 0; ; writeCount++)
        {
            foreach (MachineDirectory machine in machines)
            {
                Directory.CreateDirectory(machine.SecretsFolder);
                File.WriteAllText(machine.SecretFile(Name), "old");
            }

            if (Record.Exception(() => Rotate(machines[0], machines, writeCount)) is not { } interruption) break;
            Assert.IsType<OperationCanceledException>(interruption);
            if (Record.Exception(() => Rotate(machines[successor], machines, int.MaxValue)) is { } refusal)
            {
                Assert.Contains("run this command on first", refusal.Message, StringComparison.Ordinal);
                Rotate(machines[0], machines, int.MaxValue);
            }

            Assert.NotEqual("old", Assert.Single(machines.SelectMany(static machine => machine.ReadSecrets()).Distinct()).Value);
        }
    }

    [Fact]
    public void The_refusal_of_a_node_does_not_deny_what_its_service_has_stored()
    {
        Init(1);
        Endpoint service = Machine(1).Settings.ServiceAt(Address(1));
        Listeners[service.Port] = new RequestListener(service, Machine(1).Certificates.Files, static request => request[0] == "STORE"
            ? Reply.Scalar(ReplyKind.Error, "ERR Nothing was changed. A node refuses") : Reply.Aggregate(ReplyKind.Array, []));
        var failure = Assert.Throws<MachineException>(() => Peers.Share(Machine(1), [service], new Dictionary<string, string>()));
        Assert.Matches("^The change has begun.*not undone.*step alone:\n  ERR Nothing was changed. A node refuses\n", failure.Message);
    }

    private static void Rotate(MachineDirectory from, MachineDirectory[] machines, int writeCount)
    {
        machines[0].Settings = new MachineSettings { Cluster = "", Address = "first" };
        var rotation = new Rotation(from, (_, round) =>
        {
            OrderedDictionary<string, string> secrets = round();
            foreach (MachineDirectory machine in machines)
            {
                Rotation.RequireNoOther(machine, secrets);
                foreach ((string name, string text) in secrets)
                {
                    if (writeCount-- == 0) throw new OperationCanceledException();
                    if (text.Length == 0) File.Delete(machine.SecretFile(name));
                    else File.WriteAllText(machine.SecretFile(name), text);
                    // The bus accepts two secrets at most.
                    Assert.All(machines, one => Assert.All(machines, other => Assert.Contains(one.Secret(Name), Accepted(other))));
                }
            }
        });
        rotation.Offer(Name);
        rotation.Finish(Name);
    }

    private static string[] Accepted(MachineDirectory machine) => [.. machine.AcceptedSecrets(Name).Take(2)];
}
