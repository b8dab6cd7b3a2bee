using System.Linq;
using System.Net;
using System.Text;
using Hexad.Client;
using Hexad.Control;
using Hexad.Simulator.Virtual;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>What the tests of addresses and of removed machines do to <see cref="SimulatedMachines"/>.</summary>
internal static class IdentityScenes
{
    extension(SimulatedMachines machines)
    {
        /// <summary>Forms a cluster with the keys a, b and c, each in another shard.</summary>
        public void FormWithThreeKeys()
        {
            machines.Type(1, "create --sharded --replicas 1 --lost-after 5s");
            machines.Join(2);
            machines.Join(3);
            machines.Type(1, "status --wait");
            Assert.Equal("OK", machines.Type(1, "cli mset a 1 b 2 c 3"));
        }

        public void AssertOkWithThreeKeys(int number)
        {
            machines.Type(number, "status --wait 90");
            Assert.Equal("1\n2\n3", machines.Type(number, "cli mget a b c"));
        }

        public string? FileOn(int number, string name) =>
            machines[number].Disk.Peek($"{Root}/{name}") is { } bytes ? Encoding.UTF8.GetString(bytes) : null;

        public Roster RosterOn(int number) => Roster.Parse(machines.FileOn(number, "roster"));

        /// <summary>Reboots machines, which get these addresses.</summary>
        public void RebootAt(params (int Number, string Address)[] moves)
        {
            foreach ((int number, _) in moves) machines.Reboot(number);
            machines.World.World.Move([.. moves.Select(move => (machines[move.Number], move.Address))]);
        }

        /// <summary>Cuts the power, and starts the machine again at an address that none has had.</summary>
        public void ReturnAtNewAddress(int number)
        {
            byte[] parts = IPAddress.Parse(machines[number].Address).GetAddressBytes();
            parts[2]++;
            machines.RebootAt((number, $"{new IPAddress(parts)}"));
            machines.Type(number, $"address {machines[number].Address}");
        }

        /// <summary>Cuts the links between two groups, or restores them.</summary>
        public void SetApart(int[] ones, int[] others, bool areApart)
        {
            Network network = machines.World.World.Network;
            foreach ((int one, int other) in ones.SelectMany(_ => others, static (one, other) => (one, other)))
            {
                network.Cut(machines[one], machines[other], areApart ? 1 : -1);
                network.Cut(machines[other], machines[one], areApart ? 1 : -1);
            }
        }

        public void AssertRetiresSoon(int number) => Assert.True(Ambient.Host!.Wait(
            () => machines[number].Processes.Count == 0 && machines[number].Disk.Find($"{Root}/machine.conf") is null, 30_000));
    }
}
