using System.Text.Json;

namespace Hexad.Control;

/// <summary>A value that the operator has to fill in. Scripts match these names.</summary>
public enum Placeholder
{
    Age, Backup, Bucket, Bytes, Folder, HostAndPort, Ip, Machine, MoreNodes, NewHost, NewNode, NewPort, Password, RightNode, Size, Slot,
    SourceAddress, SourceNode, StandbyNode, Token, Value, Zone, Position, Slots, Url, File,
}

/// <summary>An argument of an <see cref="AdvisedCommand"/>.</summary>
/// <param name="Value">What the program gets.</param>
/// <param name="Text">The same as it is typed in a shell.</param>
/// <param name="Placeholder">What has to be replaced in it; null if nothing has.</param>
public sealed record Argument(string Value, string Text, Placeholder? Placeholder = null)
{
    /// <summary>For a value that needs no quotes. Others come from <see cref="CommandText.Quoted"/>.</summary>
    public static implicit operator Argument(string value) => new(value, value);

    public static implicit operator Argument(Placeholder placeholder) => new(TextOf(placeholder), TextOf(placeholder), placeholder);

    /// <summary>How a placeholder is printed: <c>NEW-NODE</c>.</summary>
    public static string TextOf(Placeholder placeholder) => placeholder switch
    {
        Control.Placeholder.Bucket => "s3://BUCKET/PREFIX",
        Control.Placeholder.HostAndPort => "HOST:PORT",
        Control.Placeholder.MoreNodes => "...",
        _ => JsonNamingPolicy.KebabCaseUpper.ConvertName($"{placeholder}"),
    };
}
