using System.IO;
using System.Linq;
using System.Security.Cryptography;
using Hexad.Client;
using Hexad.Machines;
using Xunit;

namespace Hexad.Tools.Tests;

public sealed class LedgerTests : SetupScene
{
    private static readonly Ledger Start = Ledger.Empty.WithPin(PinOf('a')).WithPin(PinOf('b'));

    [Fact]
    public void A_later_claim_overrides_steps_that_it_has_not_seen_in_either_order_of_the_merge()
    {
        Ledger claimed = Start.Claimed();
        Ledger away = claimed.With(new SecretEntry("login", "", "one")).With(new SecretEntry("login", "", "two\nlines"));
        Ledger deleted = claimed.Claimed().With(new SecretEntry("login", "", ""));
        Assert.Equal("two\nlines", Ledger.Parse(away.Encode()).Find("login")!.Used);
        Assert.Equal(deleted.Encode(), away.Merge(deleted).Encode());
        Assert.Equal(deleted.Encode(), deleted.Merge(away).Encode());
    }

    [Fact]
    public void An_introduction_neither_replaces_a_key_nor_brings_a_revoked_one_back()
    {
        Assert.Throws<MachineException>(() => Start.Introduce(PinOf('c') with { Id = "b" }));
        Ledger revoked = Start.Revoke(static pin => pin.Id == "b").Merge(Start.WithPin(PinOf('b') with { Revision = 9 }));
        Assert.Throws<MachineException>(() => revoked.Introduce(PinOf('b')));
        Assert.Equal(2, revoked.Introduce(PinOf('c') with { Id = "b" }).Pins.Count());
    }

    [Fact]
    public void A_key_that_was_introduced_with_a_revoked_service_key_does_not_spread()
    {
        Ledger rotated = Start.Claimed().With(new SecretEntry(MachineSecrets.ServiceKey, "", "new")), behind = Start.Introduce(PinOf('c'));
        Assert.Equal(Start.Pins, rotated.Merge(behind).Pins);
        Assert.Equal(Start.Pins, behind.Merge(rotated).Pins);
    }

    [Fact]
    public void A_generation_is_only_replaced_by_one_that_names_it()
    {
        Ledger honest = Start.NextGeneration([PinOf('a')], [], []), rival = Start.NextGeneration([PinOf('b')], [], []);
        Assert.Same(honest, Start.Claimed().Merge(honest));
        Assert.Same(honest, honest.Merge(rival).Merge(Start.Claimed()));
        Ledger next = honest.NextGeneration([PinOf('a')], [rival.Generation], []);
        Assert.Same(next, rival.Merge(next));
    }

    [Fact]
    public void A_version_that_leaves_no_room_is_refused() =>
        Assert.Throws<MachineException>(static () => Ledger.ParseReceived($"claim {long.MaxValue}.0.0\n"));

    [Fact]
    public void A_message_opens_only_for_its_receiver_its_sender_and_its_request()
    {
        Directory.CreateDirectory(Machine(1).SecretsFolder);
        MachineKey sender = MachineKey.Create(Machine(1)), receiver = MachineKey.Create(Machine(1)), third = MachineKey.Create(Machine(1));
        string message = sender.Seal(receiver.Public, ["one", ""], "request");
        Assert.Equal(["one", ""], receiver.Open(sender.Public, message, "request"));
        Assert.ThrowsAny<CryptographicException>(() => third.Open(sender.Public, message, "request"));
        Assert.ThrowsAny<CryptographicException>(() => receiver.Open(third.Public, message, "request"));
        Assert.ThrowsAny<CryptographicException>(() => sender.Open(receiver.Public, message, "request"));
        Assert.ThrowsAny<CryptographicException>(() => receiver.Open(sender.Public, message, "another"));
    }

    private static Pin PinOf(char digit) => new(new string(digit, 128), "cluster", $"{digit}", new Endpoint("10.0.0.1", 16379), 0);
}
