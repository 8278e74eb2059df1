// A clerk looks at the goods, not at the screen, so a scan that needs attention makes a sound.

const TONES = { bad: { hertz: 220, seconds: 0.35 }, ask: { hertz: 660, seconds: 0.12 } };

/** @type {AudioContext | undefined} */
let audio;

/** @param {keyof TONES} kind */
export function beep(kind) {
  const { hertz, seconds } = TONES[kind];
  audio ??= new AudioContext();
  audio.resume();
  const tone = new OscillatorNode(audio, { type: "square", frequency: hertz });
  tone.connect(new GainNode(audio, { gain: 0.15 })).connect(audio.destination);
  tone.start();
  tone.stop(audio.currentTime + seconds);
}
