namespace Dynamo.Tests.Support;

public class LinuxFactAttribute : Xunit.FactAttribute
{
    public override string? Skip { get; set; } = OperatingSystem.IsLinux() ? null : "requires Linux";
}

public sealed class LinuxTheoryAttribute : Xunit.TheoryAttribute
{
    public LinuxTheoryAttribute() => Skip = new LinuxFactAttribute().Skip;
}
