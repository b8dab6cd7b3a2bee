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

    [Fact]
    public void Machines_accept_each_other_wherever_a_rotation_stops_and_goes_on()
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
            Rotate(machines[0], machines, int.MaxValue);
            Assert.NotEqual("old", Assert.Single(machines.SelectMany(static machine => machine.ReadSecrets()).Distinct()).Value);
        }
    }

    private static void Rotate(MachineDirectory from, MachineDirectory[] machines, int writeCount)
    {
        machines[0].Settings = new MachineSettings { Cluster = "", Address = "first" };
        var rotation = new Rotation(from, (_, round) =>
        {
            OrderedDictionary<string, string> secrets = round();
            foreach (MachineDirectory machine in machines)
            {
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
